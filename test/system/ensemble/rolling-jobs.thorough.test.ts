import { once } from 'node:events';
import { createServer } from 'node:http';
import type { AddressInfo } from 'node:net';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { expect, onTestFinished, test } from 'vitest';
import { freePortRanges } from '../../../examples/support/ports.ts';
import { createEnsembleNode } from '../../../src/index.ts';
import { Queue, text } from '../../../src/recipes/index.ts';
import { bundle } from '../../support/bundle.ts';
import { RunningChild } from '../../support/children.ts';
import { temporaryDirectory } from '../../support/directories.ts';
import { IS_THOROUGH } from '../../support/thorough.ts';
import { eventually } from '../../support/waiting.ts';

const DEPLOYMENTS = IS_THOROUGH ? 5 : 1;

/** Records the webhooks. It shuts down the `leaving` instance at its next one, and only then answers. */
async function startReceiver() {
  const receiver = { url: '', received: [] as number[], leaving: undefined as RunningChild | undefined };
  const server = createServer(async (request, response) => {
    const [, job, pid] = request.url!.split('/').map(Number);
    const { leaving, received } = receiver;
    received.push(job);
    if (leaving?.pid === pid) {
      leaving.process.stdin!.end();
      await leaving.says(/shutting down/);
    }
    setTimeout(() => response.end(), 100);
  }).listen(0, '127.0.0.1');
  onTestFinished(() => void server.close());
  await once(server, 'listening');
  receiver.url = `http://127.0.0.1:${(server.address() as AddressInfo).port}`;
  return receiver;
}

test('jobs with a lock and one attempt are each sent once through rolling restarts', async () => {
  const root = temporaryDirectory('rolling-jobs');
  const program = fileURLToPath(await bundle(new URL('children/webhooks.ts', import.meta.url)));
  const ports = await freePortRanges(4, 3);
  const discover = ports.map((port) => `127.0.0.1:${port}`);
  const optionsOf = (i: number) => ({
    discover,
    port: ports[i],
    secret: 'a secret of this test',
    dataDir: join(root, `${i}`),
  });
  const receiver = await startReceiver();
  const start = (i: number) =>
    new RunningChild(process.execPath, [program, JSON.stringify(optionsOf(i)), receiver.url]);
  const instances = [0, 1, 2].map(start);
  const node = await createEnsembleNode(optionsOf(3));
  onTestFinished(() => node.stop());
  const queue = new Queue(node.session, '/webhooks', { codec: text, limit: 40 });
  let [count, isDeploying] = [0, true];
  const producing = (async () => {
    while (isDeploying) await queue.put(`${count++}`);
  })();
  producing.catch(() => {});

  for (let restart = 0; restart < DEPLOYMENTS * instances.length; restart++) {
    const i = restart % instances.length;
    await eventually('one failure is tolerated', () => node.metrics().failuresTolerated > 0);
    receiver.leaving = instances[i];
    expect(await instances[i].ended()).toMatchObject({ code: 0 });
    instances[i] = start(i);
    await instances[i].says(/serving/);
  }
  isDeploying = false;
  await producing;
  await eventually('the queue is empty', async () => (await queue.counts()).entries === 0);
  expect(await queue.counts()).toMatchObject({ setAside: 0 });
  expect(receiver.received.sort((a, b) => a - b)).toEqual(Array.from({ length: count }, (_, i) => i));
});
