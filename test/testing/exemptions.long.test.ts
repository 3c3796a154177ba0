import { readFileSync } from 'node:fs';
import { afterEach, expect, test } from 'vitest';
import { type RunOptions, runSeed } from 'zab-ensemble/testing';
import { EXEMPTIONS, type Exemption, WITHDRAWN } from '../../src/testing/checks/exemptions.ts';

/** For each known defect, a run that fails only without its exemption, and the rule that it breaks. */
const DEFECTS: Record<Exemption, [Partial<RunOptions>, RegExp]> = {
  'shutdown-keeps-vote': [
    {
      simulation: { servers: 5 },
      faults: [
        ...[4, 5].map((id) => ({ at: 0, kind: 'pause', servers: [id], ms: 9000 })),
        { at: 4500, kind: 'scaleIn', servers: [1, 2] },
      ],
    },
    /^Restored/,
  ],
  'votes-share-machine': [
    {
      // The lowest ids vote, and the first and the fourth instance share a machine.
      simulation: { servers: [1, 3, 4, 2].map((id) => ({ id })) },
      faults: [{ at: 3000, kind: 'machineLoss', servers: [1], how: 'permanent' }],
    },
    /^Restored/,
  ],
};

afterEach(() => WITHDRAWN.clear());

test.each(EXEMPTIONS)('the exemption %s is documented, and still hides a defect', async (name) => {
  const [options, rule] = DEFECTS[name];
  const run = () => runSeed(1, { fleet: true, scenario: (sim) => sim.advance(15_000), ...options });
  expect(readFileSync('docs/internals/exemptions.md', 'utf8')).toContain(`| \`${name}\` |`);
  expect((await run()).failure).toBeNull();
  WITHDRAWN.add(name);
  expect((await run()).failure?.message).toMatch(rule);
});
