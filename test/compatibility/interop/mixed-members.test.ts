import { afterAll, expect, test } from 'vitest';
import { connect, type MembersChange, type ServerSpec, ZabError } from '../../../src/index.ts';
import { shareFileScope } from '../../support/scope.ts';
import { eventually } from '../../support/waiting.ts';
import type { Member, Mode } from './members.ts';
import { MixedEnsemble, SUPER } from './mixed.ts';

/* Members change in every mix of Apache's servers and ours, led by each kind in turn, while clients write. */

const options = { reconfigEnabled: true, standaloneEnabled: false };
const config = { reconfigEnabled: 'true', standaloneEnabled: 'false' };

/** One ensemble becomes every mix, because most of the time goes into starting servers. */
let ensemble: MixedEnsemble | undefined;
shareFileScope();
afterAll(() => ensemble?.end());

/** The mix, led by either kind. Its servers are all participants. */
async function become(mix: string): Promise<MixedEnsemble> {
  if (ensemble === undefined) {
    ensemble = await MixedEnsemble.make({ servers: mix, apache: { config }, ours: options });
    await ensemble.startAll();
    await ensemble.startClients();
  }
  for (const member of [...ensemble.members]) {
    if (member.kind.startsWith(mix[member.id - 1])) continue;
    await member.kill();
    await ensemble.exchange(member).start();
    await ensemble.settled();
  }
  return ensemble;
}

const shown = (servers: readonly ServerSpec[]): string =>
  servers
    .map(({ id, role }) => (role === 'observer' ? `${id} observes` : String(id)))
    .sort()
    .join();

/** The server may have just begun to follow, and the answer may get lost with the old leader. */
const MAY_REPEAT = ['NEW_CONFIG_NO_QUORUM', 'RECONFIG_IN_PROGRESS', 'CONNECTION_LOSS'];

/** Asks at one server until these are the members, waits until all servers know them, and lets clients write. */
async function change(mixed: MixedEnsemble, at: Member, what: MembersChange, wanted: string): Promise<void> {
  const auth = [{ scheme: 'digest', credential: SUPER }];
  await using session = await connect(`127.0.0.1:${at.clientPort}`, { timeout: 20_000, auth });
  await eventually(`server ${at.id} (${at.kind}) makes the members ${wanted}`, async () => {
    try {
      await session.ready();
      await session.sync();
      return (
        shown((await session.getConfig()).servers) === wanted ||
        shown((await session.reconfigure(what)).servers) === wanted
      );
    } catch (error) {
      if (error instanceof ZabError && MAY_REPEAT.includes(error.code)) return false;
      throw error;
    }
  });
  const areKnown = async ({ clientPort }: Member): Promise<void> => {
    await using other = await connect(`127.0.0.1:${clientPort}`, { timeout: 20_000 });
    await eventually(
      `port ${clientPort} shows ${wanted}`,
      async () => shown((await other.getConfig()).servers) === wanted,
    );
  };
  await Promise.all(mixed.members.map(areKnown));
  await mixed.progress(20);
}

// Each differs from the one before in one server.
test.each(['aao', 'oao', 'oaa', 'ooa', 'aoa', 'aoo'])('%s', async (mix) => {
  const mixed = await become(mix);
  const { members } = mixed;
  const first = await mixed.settled();
  const second = members.find(({ kind }) => kind !== first.kind) as Member;
  const third = members.find((member) => member !== first && member !== second) as Member;
  const voter = (member: Member): ServerSpec => ({
    ...mixed.servers[member.id - 1],
    client: { host: '127.0.0.1', port: member.clientPort },
  });
  const observer = (member: Member): ServerSpec => ({ ...voter(member), role: 'observer' });
  const make = (at: Member, what: MembersChange, ...wanted: ServerSpec[]) => change(mixed, at, what, shown(wanted));
  const isNow = (member: Member, mode: Mode) =>
    eventually(`server ${member.id} is ${mode}`, async () => (await member.mode()) === mode);

  await make(second, { remove: [third.id] }, voter(first), voter(second));
  await make(third, { add: [observer(third)] }, voter(first), voter(second), observer(third));
  await isNow(third, 'observer');
  await make(first, { add: [voter(third)] }, voter(first), voter(second), voter(third));
  await isNow(third, 'follower');
  await make(second, { add: [observer(third)] }, voter(first), voter(second), observer(third));
  expect(await mixed.settled()).toBe(first);

  // The other kind leads.
  await make(third, { remove: [first.id] }, voter(second), observer(third));
  expect(await mixed.settled()).toBe(second);
  await make(first, { remove: [third.id] }, voter(second));
  await make(third, { add: [voter(first), voter(third)] }, voter(first), voter(second), voter(third));
  await make(second, { add: [observer(third)] }, voter(first), voter(second), observer(third));
  await isNow(third, 'observer');
  await make(first, { add: [voter(third)] }, voter(first), voter(second), voter(third));
  await isNow(third, 'follower');
  expect(await mixed.settled()).toBe(second);
});

test('no acknowledged write is lost, and all trees are equal', async () => {
  const { ledger } = ensemble as MixedEnsemble;
  await ensemble?.pauseClients();
  ledger.verify(await (ensemble as MixedEnsemble).equalTrees());
});
