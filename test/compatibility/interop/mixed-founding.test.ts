import { existsSync, readFileSync } from 'node:fs';
import { expect, onTestFinished, test } from 'vitest';
import { eventually } from '../../support/waiting.ts';
import { MixedEnsemble } from './mixed.ts';

test.each(['aoo', 'ooa'])('our empty servers found an ensemble once Apache’s has answered (%s)', async (servers) => {
  const ensemble = await MixedEnsemble.make({ servers, ours: { autocreate: undefined } });
  onTestFinished(() => ensemble.end());
  const { ours, apaches } = ensemble;
  await Promise.all(ours.map((member) => member.start()));
  const { logFile } = ours[0].options;
  const waits = `until the voters ${apaches[0].id} answer`;
  await eventually(
    'the reason for the wait',
    () => existsSync(logFile) && readFileSync(logFile, 'utf8').includes(waits),
  );
  expect(await ours[0].mode()).toBeUndefined();
  await apaches[0].start();
  await ensemble.settled();
});
