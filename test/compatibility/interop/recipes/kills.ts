import { eventually } from '../../../support/waiting.ts';
import { modeOf } from '../apache.ts';
import { allServe, type TestServer } from '../matrix/servers.ts';

/** Kills every server once, the leader first. `check` runs while it is dead, and again when it is back. */
export async function killInTurn(servers: readonly TestServer[], check: () => Promise<void>): Promise<void> {
  let leader: TestServer | undefined;
  await eventually(
    'a server leads',
    async () => {
      for (const server of servers) if ((await modeOf(server)) === 'leader') leader = server;
      return leader !== undefined;
    },
    { interval: 100 },
  );
  for (const server of [leader!, ...servers.filter((one) => one !== leader)]) {
    await server.stop('SIGKILL');
    await check();
    await server.start();
    await allServe(servers);
    await check();
  }
}
