import { collectDefaultMetrics, Registry } from 'prom-client';
import { afterEach, describe, expect, test } from 'vitest';
import { createEnsembleNode, type EnsembleNode, Perms } from '../../../../src/index.ts';
import { Queue, text } from '../../../../src/recipes/index.ts';
import { createSimulation, createTestEnsemble } from '../../../../src/testing/index.ts';
import { temporaryDirectory } from '../../../support/directories.ts';
import { makeRig } from '../../server/node/fake-replica.ts';
import { ask } from './http.ts';

/* `node.readiness()` and `node.metricsText()`. fleet/readiness.long.test.ts has the states of a fleet's instance. */

const READY = { isReady: true, state: 'serving' };
const NOT_SERVING = { isReady: false, state: 'not serving' };
const ENDING = { isReady: false, state: 'shutting down' };
const ONE_MAIL = '\nqueue_depth{path="/mails"} 1\n';

const familiesIn = (metrics: string): string[] => [...metrics.matchAll(/^# TYPE (\S+)/gm)].map(([, name]) => name);
const putMail = ({ session }: EnsembleNode): Promise<unknown> =>
  new Queue(session, '/mails', { codec: text }).put('hello');

const nodes: EnsembleNode[] = [];
afterEach(() => Promise.all(nodes.splice(0).map((node) => node.stop())));

function member(options: object): EnsembleNode {
  const servers = [{ id: 1, host: '127.0.0.1', quorumPort: 1, electionPort: 2 }];
  const dataDir = temporaryDirectory('own-port');
  nodes.push(createEnsembleNode({ id: 1, servers, standalone: true, dataDir, logger() {}, ...options }));
  return nodes.at(-1)!;
}

describe.each([false, true])('thread: %s', (thread) => {
  test('the calls agree with the routes, and answer from before the start until after the stop', async () => {
    const node = member({ thread, prometheus: { port: 0 } });
    expect(node.readiness()).toEqual(NOT_SERVING);
    expect(await node.metricsText()).toContain('\nlooking_count 0\n');
    const [, early] = await Promise.all([node.start(), node.metricsText()]);
    expect(familiesIn(early)).toContain('looking_count');

    await putMail(node);
    const port = node.ports.prometheus!;
    expect([node.readiness(), (await ask(port, '/readyz')).status]).toEqual([READY, 200]);
    const [own, { text: served }] = await Promise.all([node.metricsText(), ask(port, '/metrics')]);
    expect(own).toContain(ONE_MAIL);
    // Only the replica's thread counts this.
    expect(own).toMatch(/^commit_count [1-9]/m);
    expect(familiesIn(served)).toContain('process_cpu_seconds_total');
    expect(familiesIn(own)).toEqual(familiesIn(served).filter((name) => !name.startsWith('process_')));

    const shutdown = node.shutdown();
    expect(node.readiness()).toEqual(ENDING);
    await shutdown;
    expect(node.readiness()).toEqual(ENDING);
    expect(familiesIn(await node.metricsText())).toEqual(expect.not.arrayContaining(['queue_depth', 'znode_count']));
  });

  test('a static server without a quorum is ready only for read-only clients', async () => {
    for (const readOnlyMode of [false, true]) {
      const threadLatency = thread ? ([1, 2] as const) : undefined;
      const sim = createSimulation({ seed: 1, threadLatency, ensemble: { clientPort: 2181, readOnlyMode } });
      await sim.start();
      const node = sim.node(1);
      await sim.run(putMail(node));
      expect(node.readiness()).toEqual(READY);
      expect(await sim.run(node.metricsText())).toContain(ONE_MAIL);
      for (const id of [2, 3]) sim.crash(id);
      await sim.advance(15_000);
      expect(node.readiness()).toEqual(readOnlyMode ? READY : NOT_SERVING);
      expect(familiesIn(await sim.run(node.metricsText()))).not.toContain('queue_depth');
      sim.close();
    }
  });
});

test('a call that waits for a thread is answered when the thread fails', async () => {
  const node = member({ thread: { module: new URL('no-such-module.mjs', import.meta.url) } });
  const failed = expect(node.start()).rejects.toMatchObject({ code: 'BAD_OPTIONS' });
  expect(familiesIn(await node.metricsText())).toContain('looking_count');
  await failed;
  expect(node.readiness()).toEqual(ENDING);
});

test('a node that has failed is not ready', async () => {
  const { node, replica } = makeRig();
  node.on('fatal', () => {});
  const started = node.start();
  replica.hooks.servingChanged(true);
  await started;
  expect(node.readiness()).toEqual(READY);
  replica.hooks.fatal(new Error('the disk is full'));
  expect(node.readiness()).toEqual(ENDING);
});

test('neither ACLs, a client secret nor the four-letter words hide anything from the application', async () => {
  const clientSecret = '6b1e94d07c3fa2589d40e7b1c6a83f25';
  await using ensemble = await createTestEnsemble({ size: 1, observers: 1, clientSecret, fourLetterWords: [] });
  const observer = ensemble.node(2);
  await putMail(observer);
  await observer.session.setAcl('/', [{ perms: Perms.ALL, scheme: 'digest', id: 'nobody:x' }]);
  const metrics = await observer.metricsText();
  expect(observer.readiness()).toEqual(READY);
  expect(metrics).toContain(ONE_MAIL);
  expect(metrics).toContain('write_per_namespace_count{key="mails"}');
});

test("the text can be joined with that of prom-client's default metrics", async () => {
  const node = member({ prometheus: { port: 0 } });
  await node.start();
  await putMail(node);
  const register = new Registry();
  collectDefaultMetrics({ register });
  const [theirs, ours] = [await register.metrics(), await node.metricsText()];
  for (const joined of [theirs + ours, ours + theirs]) {
    const families = familiesIn(joined);
    expect(families).toEqual([...new Set(families)]);
    expect(families).toEqual(expect.arrayContaining(['process_cpu_seconds_total', 'jvm_memory_bytes_used']));
    const isValid = (line: string): boolean => /^(?:|# (?:HELP|TYPE) \w+ .+|\w+(?:\{.*\})? \S+)$/.test(line);
    expect(joined.split('\n').filter((line) => !isValid(line))).toEqual([]);
  }
  expect(ours.at(-1)).toBe('\n');
  const response = await fetch(`http://127.0.0.1:${node.ports.prometheus}/metrics`, { method: 'HEAD' });
  expect(response.headers.get('content-type')).toBe(register.contentType);
});

test('the scan for recipes takes no simulated time, however long it really takes', async () => {
  const sim = createSimulation({ seed: 1, servers: 1 });
  await sim.start();
  const node = sim.node(1);
  await sim.run(
    Promise.all(Array.from({ length: 300 }, (_, i) => new Queue(node.session, `/${i}`, { codec: text }).put('a'))),
  );
  const before = sim.now;
  expect(await sim.run(node.metricsText().then(() => sim.now))).toBe(before);
  sim.close();
});
