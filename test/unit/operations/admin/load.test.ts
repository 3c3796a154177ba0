import type { IncomingMessage } from 'node:http';
import { Socket } from 'node:net';
import { expect, it } from 'vitest';
import { freePorts } from '../../../../examples/support/ports.ts';
import { ZabError } from '../../../../src/index.ts';
import { pageRoutes } from '../../../../src/nodejs/http/page.ts';
import { type HttpExchange, router } from '../../../../src/nodejs/http/router.ts';
import { HttpService } from '../../../../src/nodejs/http/server.ts';
import { Turns } from '../../../../src/operations/admin/pacing.ts';
import { snapshotFile } from '../../../../src/operations/admin/snapshot-command.ts';
import type { ServiceHost } from '../../../../src/server/node/service.ts';
import { resolveAdmin } from '../../../../src/server/options/http.ts';
import { ZnodeTree } from '../../../../src/tree/tree.ts';
import { ask } from './http.ts';

/* HTTP shares its thread with the replica. */

/** Counts the turns of the event loop while `work` runs. */
async function inTurns(work: (turn: () => number) => Promise<unknown>): Promise<void> {
  let turn = 0;
  const count = (): void => {
    turn++;
    timer = setImmediate(count);
  };
  let timer = setImmediate(count);
  await work(() => turn);
  clearImmediate(timer);
}

it('requests that arrive together are answered in different turns', async () => {
  const host = { authentication: { identitiesOf: () => [] } } as unknown as ServiceHost;
  const request = { method: 'GET', socket: new Socket(), headersDistinct: {} } as IncomingMessage;
  await inTurns(async (turn) => {
    const route = { paths: ['/'], policy: () => undefined, isCrossSite: true, answer: () => ({ body: `${turn()}` }) };
    const handle = router([route], { hosts: [], needsCertificate: () => false });
    const answers = await Promise.all(
      Array.from({ length: 9 }, () => handle(new URL('http://localhost/'), request, host)),
    );
    expect(new Set(answers.map(({ body }) => body)).size).toBe(9);
  });
});

it('a download yields to the event loop after each chunk', async () => {
  await inTurns(async (turn) => {
    const seen: number[] = [];
    for await (const _ of snapshotFile(new ZnodeTree({ digest: false }).openSnapshot(), new Turns())) seen.push(turn());
    expect(new Set([...seen, turn()]).size).toBe(seen.length + 1);
  });
});

it('two historical reads run concurrently, 100 wait, and abandoned ones never run', async () => {
  const running: ((error: Error) => void)[] = [];
  const archive = { beginning: () => new Promise<number>((_, fail) => running.push(fail)) };
  const route = pageRoutes(archive as never, false).find(({ paths }) => paths[0] === '/api/beginning')!;
  const leaving = new AbortController();
  const caller = { isAdmitted: true, canUseWord: () => false };
  const answers = Array.from({ length: 103 }, () =>
    route.answer({ caller, host: {}, signal: leaving.signal } as unknown as HttpExchange),
  );
  expect(await answers[102]).toMatchObject({ status: 429 });
  leaving.abort();
  for (const fail of running) fail(new ZabError('BAD_ARGUMENTS', '/var/lib/zookeeper holds no data yet'));
  const [first] = await Promise.all(answers);
  expect(running).toHaveLength(2);
  expect(first).toMatchObject({ status: 400, body: expect.not.stringContaining('/var/lib') });
});

it('a client that waits for its response is not idle', async () => {
  const [port] = await freePorts(1);
  let timeout: number | undefined;
  const service = new HttpService('admin', 'test', resolveAdmin({ port }), async (_url, { socket }) => {
    timeout = socket.timeout;
    return { body: '' };
  });
  await new Promise((listening) =>
    service.open({ node: { id: 1 }, listening, logger: () => {} } as unknown as ServiceHost),
  );
  await ask(port, '/');
  expect(timeout).toBe(0);
  await ask(port, '/', { body: 'x' });
  expect(timeout).toBe(30_000);
  await service.close();
});

it('a client whose headers never end is disconnected after the idle timeout', async () => {
  const [port] = await freePorts(1);
  const service = new HttpService('admin', 'test', resolveAdmin({ port, idleTimeout: 300 }), async () => ({
    body: '',
  }));
  await new Promise((listening) =>
    service.open({ node: { id: 1 }, listening, logger: () => {} } as unknown as ServiceHost),
  );
  const socket = new Socket().connect(port, '127.0.0.1').on('error', () => {});
  socket.resume().write('GET /');
  const drip = setInterval(() => socket.write('a'), 20);
  await new Promise((closed) => socket.on('close', closed));
  clearInterval(drip);
  await service.close();
}, 15_000);
