import { readdirSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { connect } from 'zab-ensemble';
import { Counter, int, Lock, Queue, SharedMap, Topic } from 'zab-ensemble/recipes';
import { some } from '../../support/thorough.ts';
import type { Member } from './members.ts';
import { MixedEnsemble } from './mixed.ts';

/* Apache ZooKeeper knows nothing of sections. As a follower it must apply and answer those that our leader refuses. */

const KEYS = Array.from({ length: 20 }, (_, i) => `${i}`);
const ROUNDS = 10;

function hasLogged({ dataDir }: Member, text: string): boolean {
  const folder = join(dataDir, 'version-2');
  return readdirSync(folder).some((name) => name.startsWith('log.') && readFileSync(join(folder, name)).includes(text));
}

test.for(some([{ servers: 'ooa', leader: 'ours' }], [{ servers: 'aao', leader: 'apache' }]))(
  'contended recipes are exact among Apache servers (leader: $leader)',
  async ({ servers, leader }, context) => {
    const ensemble = await MixedEnsemble.make({ servers, ours: { digest: true } });
    context.onTestFinished(() => ensemble.end());
    const { members, apaches } = ensemble;
    await Promise.all(members.slice(0, 2).map((member) => member.start()));
    await ensemble.settled(members.slice(0, 2));
    await members[2].start();
    expect((await ensemble.settled()).kind).toBe(leader);

    const sessions = await Promise.all(members.map((m) => connect(`127.0.0.1:${m.clientPort}`, { timeout: 20_000 })));
    const maps = await Promise.all(sessions.map((session) => SharedMap.open(session, '/map', { codec: int })));
    const counts = KEYS.map((): number[] => []);
    const count = async (map: SharedMap<number>, key: string): Promise<void> => {
      for (let i = 0; i < ROUNDS; i++) counts[Number(key)].push(await map.update(key, (n = 0) => n + 1));
    };
    await Promise.all(maps.flatMap((map) => KEYS.map((key) => count(map, key))));
    const expected = Array.from({ length: 3 * ROUNDS }, (_, i) => i + 1);
    for (const results of counts) expect(results.sort((a, b) => a - b)).toEqual(expected);

    const counters = sessions.map((session) => new Counter(session, '/counter'));
    for (const add of [
      (i) => maps[i].increment('hits', 1, { ttl: 600_000, keepTtl: true }),
      (i) => counters[i].add(),
    ]) {
      const sums: number[] = [];
      const loop = async (i: number): Promise<void> => {
        for (let round = 0; round < ROUNDS; round++) sums.push(await add(i));
      };
      await Promise.all([0, 1, 2].map(loop));
      expect(sums.sort((a, b) => a - b)).toEqual(expected);
    }
    for (const map of maps) expect(map.ttlOf('hits')).toBeLessThanOrEqual(600_000);

    const topics = sessions.map((session) => new Topic(session, '/topics/sent', { codec: int }));
    const publish = async (i: number): Promise<void> => {
      await maps[i].transaction((tx) => void [tx.set(`sent ${i}`, i), tx.publish(topics[i], i)]);
      await Promise.all([1, 2, 3].map((n) => topics[i].publish(n)));
    };
    await Promise.all([0, 1, 2].map(publish));

    const jobs = Array.from({ length: 200 }, (_, i) => i);
    const queues = sessions.map((session) => new Queue(session, '/jobs', { codec: int }));
    await Promise.all(jobs.map((job) => queues[0].put(job)));
    const runs: { value: number; attempt: number }[] = [];
    const stop = new AbortController();
    await Promise.all(
      queues.map((queue, i) =>
        queue.work(
          ({ value }, attempt) =>
            new Lock(sessions[i], `/locks/${value % 50}`).run(() => {
              if (runs.push({ value, attempt }) === jobs.length) stop.abort();
            }),
          { concurrency: 16, signal: stop.signal },
        ),
      ),
    );
    expect(runs.sort((a, b) => a.value - b.value)).toEqual(jobs.map((value) => ({ value, attempt: 1 })));
    await Promise.all(maps.map((map) => map.close()));
    await Promise.all(sessions.map((session) => session.close()));

    await ensemble.equalTrees();
    const [apache] = apaches;
    expect([hasLogged(apache, ' sections '), hasLogged(apache, ' refused ')]).toEqual([true, leader === 'ours']);
    expect(hasLogged(apache, '/topics/sent/.topic/message')).toBe(true);
    expect(hasLogged(apache, ' counted ')).toBe(leader === 'ours');
    expect(await apache.fourLetter('mntr')).toMatch(/^zk_digest_mismatches_count\t0$/m);
    // The restart replays the log.
    await apache.kill();
    await apache.start();
    await ensemble.settled();
    await ensemble.equalTrees();
  },
);
