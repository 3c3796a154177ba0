import { join } from 'node:path';
import { isDeepStrictEqual } from 'node:util';
import { afterAll, afterEach, beforeAll, describe, expect, test } from 'vitest';
import { connect } from 'zab-ensemble';
import { Group, type Member, ServiceDiscovery, uriOf } from 'zab-ensemble/recipes';
import { temporaryDirectory } from '../../../support/directories.ts';
import { eventually, passes } from '../../../support/waiting.ts';
import { apacheAlone, ourAlone, ourThree, type RunningEnsemble } from '../matrix/servers.ts';
import { killInTurn } from './kills.ts';
import { Program } from './program.ts';

/* Members of Curator and kazoo and ours are in the same groups, and each side sees who is there. */

const LIMIT_MS = 60_000;

const dir = temporaryDirectory('groups');
const programs: Program[] = [];

const hostsOf = ({ ports }: RunningEnsemble): string => ports.map((port) => `127.0.0.1:${port}`).join(',');

/** Blocks this process while it compiles: sessions of this process are opened after it. */
function runCurator(ensemble: RunningEnsemble): Program {
  const program = Program.java(dir, 'Groups', hostsOf(ensemble));
  programs.push(program);
  return program;
}

function runKazoo(ensemble: RunningEnsemble): Program {
  const program = Program.python('kazoo_groups.py', hostsOf(ensemble));
  programs.push(program);
  return program;
}

/** Resolves when the program sees just this. */
async function sees(program: Program, expected: object): Promise<void> {
  const list = async (): Promise<unknown> => {
    program.tell('list');
    return JSON.parse(await program.answer());
  };
  await eventually(
    'the expected members',
    passes(async () => expect(await list()).toMatchObject(expected)),
    { timeout: LIMIT_MS },
  );
}

afterEach(() => {
  for (const program of programs.splice(0)) program.kill();
});

async function partiesWithKazoo(ensemble: RunningEnsemble) {
  const theirs = runKazoo(ensemble);
  await using session = await connect(hostsOf(ensemble), { timeout: 10_000 });
  const party = new Group(session, '/party', { layout: 'kazoo' });
  const shallow = new Group(session, '/shallow', { layout: 'kazoo-shallow' });
  const both = (...expected: string[]) =>
    Promise.all(
      [party, shallow].map((group, i) =>
        group.when((all) => all.map(({ id }) => id).join(' ') === expected[i], { timeout: LIMIT_MS }),
      ),
    );
  const ours = [party.join('node'), shallow.join('node-1')];
  await both('node python', 'node-1 python-1');
  await sees(theirs, { party: ['node', 'python'], shallow: ['node-1', 'python-1'] });
  theirs.tell('leave');
  await both('node', 'node-1');
  theirs.tell('join');
  await both('node python', 'node-1 python-1');
  await Promise.all(ours.map((member) => member.close()));
  await sees(theirs, { party: ['python'], shallow: ['python-1'] });
  // Its members go when its session expires.
  theirs.kill();
  await both('', '');
  await Promise.all([party.close(), shallow.close()]);
}

describe.each([
  ['our server', ourAlone],
  ['an Apache server', apacheAlone],
])('at %s', (name, start) => {
  let ensemble: RunningEnsemble;

  beforeAll(async () => {
    ensemble = await start(join(dir, name.replaceAll(' ', '-')));
  });

  afterAll(async () => {
    await ensemble?.stop();
  });

  test('Curator’s GroupMember and ServiceDiscovery', async () => {
    const theirs = runCurator(ensemble);
    await using session = await connect(hostsOf(ensemble), { timeout: 10_000 });
    const [group, services] = [
      new Group(session, '/group'),
      new ServiceDiscovery<{ text: string }>(session, '/services'),
    ];
    const mail = services.instancesOf('mail');
    const members = (expected: string) =>
      group.when((all) => all.map(({ id, znode }) => `${id}=${znode.text()}`).join(' ') === expected, {
        timeout: LIMIT_MS,
      });
    const instances = (expected: string) =>
      mail.when((all) => all.map((one) => `${one.id}=${uriOf(one)} ${one.payload?.text}`).join(' ') === expected, {
        timeout: LIMIT_MS,
      });

    const member = group.join('node', 'one');
    const uriSpec = '{scheme}://{address}:{port}';
    const instance = services.register({
      name: 'mail',
      id: 'node',
      address: '10.0.0.2',
      sslPort: 465,
      port: 465,
      uriSpec,
      payload: { text: 'one' },
    });
    await Promise.all([
      members('java=one node=one'),
      instances('java=http://10.0.0.1:25 one node=https://10.0.0.2:465 one'),
    ]);
    await sees(theirs, {
      members: { java: 'one', node: 'one' },
      instances: { java: 'http://10.0.0.1:25 one', node: 'https://10.0.0.2:465 one' },
    });
    theirs.tell('set two');
    await Promise.all([member.update('three'), instance.update({ payload: { text: 'three' } })]);
    await Promise.all([
      members('java=two node=three'),
      instances('java=http://10.0.0.1:25 two node=https://10.0.0.2:465 three'),
    ]);
    await Promise.all([member.close(), instance.close()]);
    await sees(theirs, { members: { java: 'two' }, instances: { java: 'http://10.0.0.1:25 two' } });
    await theirs.finish();
    await Promise.all([members(''), instances('')]);
    await Promise.all([group.close(), mail.close()]);
  });

  test('kazoo’s Party and ShallowParty', () => partiesWithKazoo(ensemble));
});

test('a kazoo member joins a Curator group again after its empty container was removed', async () => {
  const ensemble = await ourAlone(join(dir, 'container'));
  try {
    await using session = await connect(hostsOf(ensemble), { timeout: 10_000 });
    await using group = new Group(session, '/group');
    const members = (expected: string) =>
      group.when((all) => all.map(({ id }) => id).join(' ') === expected, { timeout: LIMIT_MS });
    const ours = group.join('node');
    await members('node');
    const theirs = runKazoo(ensemble);
    await members('node python');
    await ours.close();
    theirs.tell('leave');
    await eventually(
      "the group's znode is gone",
      passes(async () => expect(await session.exists('/group')).toBeNull()),
      { timeout: LIMIT_MS },
    );
    await sees(theirs, { group: [] });
    theirs.tell('join');
    await members('python');
    await theirs.finish();
  } finally {
    await ensemble.stop();
  }
});

test('all three meet in one group while servers are killed in turn', async () => {
  const ensemble = await ourThree(join(dir, 'three'));
  try {
    const [curator, kazoo] = [runCurator(ensemble), runKazoo(ensemble)];
    const session = await connect(hostsOf(ensemble), { timeout: 10_000 });
    const group = new Group(session, '/group');
    const member = group.join('node', '0');
    let changes = 0;
    await killInTurn(ensemble.servers, async () => {
      const data = String(++changes);
      const isThere = changes % 2 === 0;
      curator.tell(`set ${data}`);
      kazoo.tell(isThere ? 'join' : 'leave');
      await member.update(data);
      const members = { java: data, node: data, ...(isThere ? { python: 'python' } : {}) };
      const see = (all: readonly Member[]) =>
        isDeepStrictEqual(Object.fromEntries(all.map(({ id, znode }) => [id, znode.text()])), members);
      await Promise.all([
        group.when(see, { timeout: LIMIT_MS }),
        sees(curator, { members }),
        sees(kazoo, { group: Object.values(members).sort() }),
      ]);
    });
    await Promise.all([curator.finish(), kazoo.finish(), session.close()]);
  } finally {
    await ensemble.stop();
  }
});
