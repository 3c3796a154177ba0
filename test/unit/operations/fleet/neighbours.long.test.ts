import { expect, test } from 'vitest';
import { makeZxid } from '../../../../src/base/model/zxid.ts';
import { backupName } from '../../../../src/operations/archive/store/backup-names.ts';
import { writeHeartbeat } from '../../../../src/operations/archive/store/heartbeat.ts';
import { thorough } from '../../../support/thorough.ts';
import { linesWith, prepare } from './backup-rig.ts';
import { useBackups } from './data.ts';
import { within } from './steps.ts';

/* A new simulated fleet beside the backups of other names. */

const ensembleId = '0123456789abcdef';

const backUp = ({ store, sim }, name: string): unknown =>
  store.entries.set(backupName(name, ensembleId, makeZxid(1, 1), sim.now), new Uint8Array());

const beat = ({ store, sim }, name: string, isLast = false): Promise<void> =>
  writeHeartbeat(store, name, { ensembleId, time: sim.now, period: 10_000, isLast });

function beside(...names: string[]) {
  const rig = prepare(3);
  useBackups(rig.sim, { to: rig.store });
  for (const name of names) backUp(rig, name);
  return rig;
}

/** Lets the fleet blog give a sign of life every 10 s. */
async function live(rig, signs: number, sign: (rig, name: string) => unknown = beat): Promise<void> {
  for (let i = 0; i < signs; i++) {
    await rig.kernel.sleep(10_000);
    await sign(rig, 'blog');
  }
}

async function expectWait(rig, name: string): Promise<void> {
  await rig.kernel.sleep(40_000);
  expect(rig.fleet.ensembleId).toBeUndefined();
  expect(linesWith(rig, 'waiting to start').at(-1)).toContain(`has backups of ${name}, but none of shop`);
}

test.each([
  ['heartbeat', beat],
  ['backup', backUp],
])('it starts with the next %s of a fleet that runs', async (_, sign) => {
  using rig = beside('blog');
  rig.bootAll();
  await live(rig, 1, sign);
  await within(rig, 5000, () => rig.instances.every(({ isReady }) => isReady));
});

test('it waits for a stopped fleet beside one that runs', async () => {
  using rig = beside('blog', 'former');
  rig.bootAll();
  await live(rig, 7);
  expect(linesWith(rig, 'waiting to start').at(-1)).toContain('has backups of former, but none of shop');
  expect(rig.fleet.ensembleId).toBeUndefined();
});

test('a heartbeat that the store shows late is no sign of life', async () => {
  using rig = beside('blog');
  rig.bootAll();
  await rig.kernel.sleep(4900);
  await beat(rig, 'blog');
  await expectWait(rig, 'blog');
});

test('the heartbeat of a shutdown is no sign of life', async () => {
  using rig = beside('blog');
  rig.bootAll();
  await live(rig, 1, () => beat(rig, 'blog', true));
  await expectWait(rig, 'blog');
});

thorough(test)(
  'the last old instance of a rolling rename permits no founding, even if its heartbeat lags',
  async () => {
    using rig = beside('blog');
    rig.bootAll();
    // Like an instance of another name, this one is discovered and does not respond.
    const former = rig.add();
    await live(rig, 3);
    rig.destroy(former);
    await rig.kernel.sleep(5000);
    await beat(rig, 'blog');
    await rig.kernel.sleep(30_000);
    await expectWait(rig, 'blog');
  },
);

test('a sign of life expires', async () => {
  using rig = beside('blog', 'forum');
  rig.bootAll();
  await live(rig, 1);
  await rig.kernel.sleep(35_000);
  await beat(rig, 'forum');
  await rig.kernel.sleep(10_000);
  expect(rig.fleet.ensembleId).toBeUndefined();
});
