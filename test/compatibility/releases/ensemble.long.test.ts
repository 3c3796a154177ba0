import { existsSync, readdirSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { beforeAll, describe, expect, it } from 'vitest';
import { createEnsembleNode, MemoryNetwork, restore, systemClock } from '../../../src/index.ts';
import { runChildSync } from '../../support/children.ts';
import { temporaryDirectory } from '../../support/directories.ts';
import { has } from '../../support/prerequisites.ts';
import { ENSEMBLE_FILE, type ExpectedEnsemble, packEnsemble } from './ensemble.ts';
import { readRecipes } from './recipes.ts';
import { serverWith, treeOf } from './release.ts';
import { releases } from './releases.ts';

/* The membership files, marker files, recipe znodes and backups of released versions keep their meaning. */

const THIS_VERSION = 'this version';
const versions = readdirSync(releases).filter((name) => existsSync(join(releases, name, ENSEMBLE_FILE)));

const HELD = {
  holders: [['old'], ['old'], ['old']],
  acquired: [false, false, false],
  candidates: ['old'],
  members: ['old'],
};
const RECIPES = {
  curator: HELD,
  kazoo: HELD,
  multiLock: ['old', 'old'],
  barrier: 'closed',
  latch: 2,
  latchCountedTwice: 2,
  doubleBarrier: true,
  registration: 'idle',
  services: [['old', 25, [1]]],
  queue: [{ entries: 3, taken: 1, delayed: 0, setAside: 1 }, ['urgent', 'plain'], 1],
  delayed: 'late',
  counter: 42,
  value: { a: 1 },
  id: 11,
  startedBesideOld: [],
};

describe.runIf(has('tar')).each([...versions, THIS_VERSION])('the ensemble of %s', (release) => {
  const folder = temporaryDirectory('release');
  const at = (name: string): string => join(folder, name);
  let expected: ExpectedEnsemble;
  beforeAll(async () => {
    const file = release === THIS_VERSION ? at(ENSEMBLE_FILE) : join(releases, release, ENSEMBLE_FILE);
    if (release === THIS_VERSION) await packEnsemble(file);
    runChildSync('tar', ['xzf', file, '-C', folder]);
    expected = JSON.parse(readFileSync(at('expected.json'), 'utf8')) as ExpectedEnsemble;
  }, 60_000);

  it('starts with its members and ids, and the recipes understand their znodes', async () => {
    const network = new MemoryNetwork(systemClock());
    const [first, { id, ...self }] = expected.servers;
    await using founder = createEnsembleNode({
      id: 1,
      servers: [first],
      reconfigEnabled: true,
      dataDir: at('founder'),
      transport: network.transport(),
    });
    const started = founder.start();
    await using joiner = await createEnsembleNode({
      join: `${first.host}:${first.electionPort}`,
      self,
      dataDir: at('joiner'),
      dataLogDir: at('joiner-log'),
      transport: network.transport(),
    });
    await started;
    expect(joiner.id).toBe(id);
    for (const node of [founder, joiner]) {
      expect(node.members.servers).toEqual(expected.servers);
      expect(treeOf(node)).toEqual(expected.tree);
    }
    const old = await joiner.openSession({ resume: expected.session });
    await using session = await founder.openSession();
    expect(await readRecipes(session, () => old.close())).toEqual(RECIPES);
  });

  it('has a backup that restores every persistent znode', async () => {
    await restore(at('backups'), at('restored'));
    await using node = serverWith({ dataDir: at('restored') });
    await node.start();
    const persistent = Object.entries(expected.tree).filter(([, { stat }]) => stat.ephemeralOwner === '0');
    expect(persistent.length).toBeGreaterThan(30);
    expect(treeOf(node)).toMatchObject(
      Object.fromEntries(persistent.map(([path, { data, acl }]) => [path, { data, acl }])),
    );
  });
});
