import { expect, test } from 'vitest';
import { type ExploreOptions, explore, replay } from 'zab-ensemble/testing';
import { openFlags, type Reply } from './flags.ts';

/* Runs the service on every instance of a simulated fleet, through deployments, crashes, pauses and partitions. */

type Send = (method: string, url: string, body?: string) => Promise<Reply>;

const options: ExploreOptions = {
  fleet: true,
  seeds: Number(process.env.SEEDS ?? 1),
  simulateGlobals: true,
  simulation: { ensemble: { sessionTimeout: 5000 } },
  scenario: async (sim, { duration, calm }) => {
    const instances = new Map<number, Send>();
    const stored = new Set<string>();
    const reports: string[] = [];
    const wrong: string[] = [];
    let isWriting = true;
    sim.spawn(async ({ node, server, chance }) => {
      const handle = await openFlags(node, { log: (line) => reports.push(line.split(' ')[1]) });
      const send: Send = (method, url, body = '') =>
        handle({ method, url, length: String(body.length), body: async () => body });
      instances.set(server, send);
      setInterval(async () => {
        if (!isWriting) return;
        // The instances race for the first write of each key.
        const key = `dark mode/${Math.floor(sim.now / 500)}`;
        const url = `/flags/${encodeURIComponent(key)}`;
        const [status, result] = await send('PUT', url, JSON.stringify({ percent: chance.between(0, 100) }));
        if (status === 200) {
          stored.add(key);
          if ((await send('GET', url))[0] !== 200) wrong.push(`${key} is stored but not shown`);
        } else if (!/TIMEOUT|SESSION_EXPIRED|NODE_STOPPED/.test(`${result}`)) wrong.push(`${result}`);
      }, 500);
    });
    await sim.advance(duration);
    calm();
    await sim.settled();
    const [flags, jobs] = [stored.size, reports.length];
    await sim.until(() => stored.size > flags && reports.length > jobs + 1);
    isWriting = false;
    await sim.advance(2000);
    const [first, ...others] = await Promise.all(sim.servers.map((id) => instances.get(id)!('GET', '/flags')));
    for (const other of others) expect(other).toEqual(first);
    expect(Object.keys(first[1] as object)).toEqual(expect.arrayContaining([...stored]));
    expect(wrong).toEqual([]);
    expect(reports).toEqual([...new Set(reports)]);
    return new Map([['flags', flags]]);
  },
};

test('the instances agree, lose no flag and run no job twice, and a run replays', async () => {
  const digests: string[] = [];
  await explore({
    ...options,
    onRun: ({ counts, digest }) => {
      expect(counts.get('flags')).toBeGreaterThan(0);
      digests.push(digest);
    },
  });
  expect((await replay(digests.length, options)).digest).toBe(digests.at(-1));
});
