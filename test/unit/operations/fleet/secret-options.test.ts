import { randomBytes, randomUUID } from 'node:crypto';
import { expect, test } from 'vitest';
import { resolveFleet } from '../../../../src/server/options/fleet.ts';

const GOOD = 'f3a9c1d07be2486591c0de77a4b35e18';

function resolve(settings: Partial<Parameters<typeof resolveFleet>[0]>) {
  const warnings: string[] = [];
  const options = { name: 'shop-of-the-company', discover: 'app', ...settings };
  return { ...resolveFleet(options, (_, text) => warnings.push(text)), warnings };
}

test.each([
  ['\n', 'is blank'],
  ['shop-of-the-company', 'is the name of the fleet'],
  ['hunter2', 'has fewer than 16 characters'],
  ['hunter2          \n', 'has fewer than 16 characters'],
  ['please-change-me-in-production', 'looks like a placeholder'],
  ['my-very-long-secret-value', 'has a common word and no random part'],
  ['$(openssl rand -hex 32)', 'looks like a placeholder'],
  ['$FLEET_SHARED_KEY_PROD', 'looks like a placeholder'],
  ['{{ .Values.fleet.key }}', 'looks like a placeholder'],
  ['0'.repeat(64), 'follows a pattern'],
  ['k9x2mq7p'.repeat(4), 'follows a pattern'],
  ['0123456789abcdef', 'follows a pattern'],
])('the secret %j works unchanged, with a warning that says how to make one', (secret, weakness) => {
  const advice = 'so it can be guessed. Generate one with: openssl rand -hex 32';
  expect(resolve({ secret })).toMatchObject({ secrets: [secret], warnings: [`option secret ${weakness}, ${advice}`] });
});

test('generated secrets cause no warning', () => {
  const generators = [
    () => randomBytes(16).toString('hex'),
    () => `${randomBytes(32).toString('base64')}\n`,
    () => randomUUID(),
    () => `secret-${randomBytes(16).toString('hex')}`,
  ];
  for (const generate of generators) expect(resolve({ secret: generate() }).warnings).toEqual([]);
});

test('a list drops repeated and unset entries, and names a weak one by its position', () => {
  expect(resolve({ secret: [GOOD, undefined, '', GOOD, 'old'] })).toMatchObject({
    secrets: [GOOD, 'old'],
    warnings: [expect.stringMatching(/^entry 2 of option secret has fewer/)],
  });
});

test.each([
  [[], 'the first entry must not be missing or empty'],
  [[undefined, GOOD], 'the first entry must not be missing or empty'],
  [[...'123456789'], 'must not have more than 8 entries'],
])('the list %j is refused', (secret, rule) => {
  expect(() => resolve({ secret })).toThrow(`option secret: ${rule}`);
});
