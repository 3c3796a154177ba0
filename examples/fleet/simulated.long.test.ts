import { readFileSync } from 'node:fs';
import { transformSync } from 'esbuild';
import { expect, test } from 'vitest';
import { type EnsembleNode, ZabError } from 'zab-ensemble';
import { json, Schedule, SharedMap } from 'zab-ensemble/recipes';
import { type ExploreOptions, explore, replay } from 'zab-ensemble/testing';

/* Runs service.ts, unchanged, on every server of a simulated ensemble while servers crash and the network fails. */

type Reply = readonly [status: number, body?: unknown];
type Send = (method: string, url: string, body?: string) => Promise<Reply>;

const source = readFileSync(new URL('./service.ts', import.meta.url), 'utf8');
const program = transformSync(source, { loader: 'ts' }).code.replaceAll(/^import .*/gm, '');
const AsyncFunction = (async () => {}).constructor;

/** A function takes the place of the HTTP server. */
function startService(node: EnsembleNode, log: (line: string) => void): { ended: Promise<void>; send: Send } {
  let handler: ((request: object, response: object) => void) | undefined;
  const server = { listen: () => server, close: () => ({ closeAllConnections: () => {} }) };
  const imports = {
    createEnsembleNode: () => node.start().then(() => node),
    createServer: (given: typeof handler) => {
      handler = given;
      return server;
    },
    text: async (request: { body: string }) => request.body,
    lineLogger: () => {},
    process: { env: {}, once: () => {} },
    console: { log, error: () => {} },
    ...{ json, Schedule, SharedMap, ZabError },
  };
  const send: Send = (method, url, body = '') =>
    new Promise((resolve) => {
      if (handler === undefined) return resolve([503]);
      const writeHead = (status: number) => ({ end: (text: string) => resolve([status, JSON.parse(text)]) });
      handler({ method, url, body, headers: { 'content-length': body.length } }, { writeHead });
    });
  return { ended: AsyncFunction(...Object.keys(imports), program)(...Object.values(imports)), send };
}

const options: ExploreOptions = {
  seeds: 8,
  simulateGlobals: true,
  simulation: { ensemble: { tickTime: 200 } },
  faults: { kinds: ['crash', 'powerLoss', 'pause', 'partition', 'isolate'] },
  duration: 20_000,
  player: false,
  print: () => {},
  scenario: async (sim, { duration, calm }) => {
    const instances = new Map<number, Send>();
    const stored = new Set<string>();
    const reports: string[] = [];
    const wrong: string[] = [];
    let isWriting = true;
    for (const id of sim.servers) {
      sim.spawn(id, ({ node, chance }) => {
        const { ended, send } = startService(node, (line) => reports.push(line.split(' ')[1]));
        instances.set(id, send);
        setInterval(async () => {
          if (!isWriting) return;
          // The instances race for the first write of each key.
          const key = `dark mode/${Math.floor(sim.now / 500)}`;
          const url = `/flags/${encodeURIComponent(key)}`;
          const [status, result] = await send('PUT', url, JSON.stringify({ percent: chance.between(0, 100) }));
          if (status === 200) {
            stored.add(key);
            if ((await send('GET', url))[0] !== 200) wrong.push(`${key} is stored but not shown`);
          } else if (result !== undefined && !/TIMEOUT|SESSION_EXPIRED/.test(`${result}`)) wrong.push(`${result}`);
        }, 500);
        return ended;
      });
    }
    await sim.advance(duration);
    calm();
    await sim.settled();
    const [flags, jobs] = [stored.size, reports.length];
    await sim.until(() => stored.size > flags && reports.length > jobs + 1);
    isWriting = false;
    await sim.advance(2000);
    const [first, ...others] = await Promise.all([...instances.values()].map((send) => send('GET', '/flags')));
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
  expect((await replay(8, options)).digest).toBe(digests[7]);
});
