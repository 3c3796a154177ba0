import { setTimeout as sleep } from 'node:timers/promises';
import { modeOf } from '../apache.ts';
import { allServe, type TestServer } from '../matrix/servers.ts';

const LIMIT_MS = 90_000;
const POLL_MS = 100;

export async function until(what: string, isDone: () => boolean | Promise<boolean>): Promise<void> {
  for (const end = Date.now() + LIMIT_MS; !(await isDone()); await sleep(POLL_MS)) {
    if (Date.now() > end) throw new Error(`not within ${LIMIT_MS} ms: ${what}`);
  }
}

/** Kills every server once, the leader first. `check` runs while it is dead, and again when it is back. */
export async function killInTurn(servers: readonly TestServer[], check: () => Promise<void>): Promise<void> {
  let leader: TestServer | undefined;
  await until('a server leads', async () => {
    for (const server of servers) if ((await modeOf(server)) === 'leader') leader = server;
    return leader !== undefined;
  });
  for (const server of [leader!, ...servers.filter((one) => one !== leader)]) {
    await server.stop('SIGKILL');
    await check();
    await server.start();
    await allServe(servers);
    await check();
  }
}
