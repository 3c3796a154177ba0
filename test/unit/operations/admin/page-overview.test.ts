import { type AddressInfo, createServer } from 'node:net';
import { describe, expect, it } from 'vitest';
import { ZXID_NONE } from '../../../../src/base/model/zxid.ts';
import type { ServerSpec } from '../../../../src/index.ts';
import { MemberProbes } from '../../../../src/nodejs/http/members.ts';
import type { Caller } from '../../../../src/operations/admin/caller.ts';
import { failuresTolerated } from '../../../../src/operations/admin/fault-tolerance.ts';
import { compactJson, indentedJson } from '../../../../src/operations/admin/page/json-text.ts';
import { type MemberState, overview } from '../../../../src/operations/admin/page-overview.ts';
import type { ServiceHost } from '../../../../src/server/node/service.ts';
import { QuorumRules } from '../../../../src/zab/quorum.ts';

const serversOf = (specs: readonly Partial<ServerSpec>[]): ServerSpec[] =>
  specs.map((spec, i) => ({ id: i + 1, host: '127.0.0.1', quorumPort: 1, electionPort: 2, ...spec }));

it.each<[string, Partial<ServerSpec>[]]>([
  ['one server', [{}]],
  ['four voters', [{}, {}, {}, {}]],
  ['five voters and an observer', [{}, {}, {}, {}, {}, { role: 'observer' }]],
  ['two groups', [1, 1, 1, 2, 2, 2].map((group) => ({ group }))],
  ['weighted groups', [3, 1, 1, 1, 1, 1, 2, 0].map((weight, i) => ({ weight, group: [1, 1, 1, 2, 2, 2, 3, 4][i] }))],
])('failuresTolerated agrees with the quorum rules for every subset of %s', (_name, specs) => {
  const servers = serversOf(specs);
  const rules = new QuorumRules(servers.filter(({ role }) => role !== 'observer'));
  const expected: number[] = [];
  for (let up = 0; up < 2 ** rules.ids.length; up++) {
    const afterFailure = rules.ids.filter((id) => up & rules.bit(id)).map((id) => expected[up & ~rules.bit(id)]);
    expected[up] = rules.isQuorum(up) ? 1 + Math.min(...afterFailure) : -1;
    expect([up, failuresTolerated(servers, (id) => !rules.isVoter(id) || (up & rules.bit(id)) !== 0)]).toEqual([
      up,
      expected[up],
    ]);
  }
});

describe('the overview of server 1 of three', () => {
  /** Server 2 leads unless `learners` is set. The client port of each other server is in the state `kind`. */
  function overviewOf(kind: MemberState['kind'], learners?: object[]) {
    const role = learners === undefined ? { role: 'following', leaderId: 2 } : { role: 'leading', leaderId: 1 };
    const members = { servers: serversOf([{}, {}, {}]) };
    const node = { id: 1, serving: true, ...role, members, tree: {} };
    const report = { mode: 'any', lastZxid: ZXID_NONE, learners, connections: () => [], families: () => [] };
    const host = {
      node,
      report: { ...report, allSessions: () => [] },
      services: [],
      inProcessWatches: () => null,
    } as unknown as ServiceHost;
    return overview(host, { isServerOpen: true } as Caller, undefined, async () => ({ kind }) as MemberState);
  }

  it.each([
    ['unknown', 'unknown', 1],
    ['silent', 'no response', 1],
    ['closed', 'no response', 0],
    ['not-serving', 'no quorum', -1],
  ] as const)('on a follower, if the client ports are %s', async (kind, status, most) => {
    expect(await overviewOf(kind)).toMatchObject({
      members: [{}, {}, { status, zxid: null, clients: null }],
      tolerated: { least: Math.min(0, most), most },
    });
  });

  it('on the leader, uses its links and does not count a server that is synchronising', async () => {
    const learners = [2, 3].map((id) => ({ id, isActive: id === 2, lastZxid: ZXID_NONE }));
    expect(await overviewOf('unknown', learners)).toMatchObject({
      members: [{}, { status: 'follower' }, { status: 'synchronising' }],
      tolerated: { least: 0, most: 0 },
      synchronising: [3],
    });
  });
});

it("shares concurrent probes, does not count them as clients, and skips another machine's loopback port", async () => {
  let probes = 0;
  const member = createServer((socket) =>
    socket.once('data', () => socket.end(`Connections: ${2 + ++probes}\nZxid: 0x1\nMode: follower\n`)),
  );
  await new Promise<void>((resolve) => member.listen(0, '127.0.0.1', resolve));
  const client = { host: '127.0.0.1', port: (member.address() as AddressInfo).port };
  const [near, far] = serversOf([{ client }, { client, host: 'other.invalid' }]);
  const prober = new MemberProbes();
  const states = await Promise.all([near, near, far].map((server) => prober.query(server)));
  member.close();
  expect(states).toMatchObject([{ clients: 2 }, { clients: 2 }, { kind: 'unknown' }]);
});

it('gives up on a member whose response never ends', async () => {
  const member = createServer((socket) => {
    const drip = setInterval(() => socket.write('.'), 50);
    socket.on('error', () => {}).on('close', () => clearInterval(drip));
  });
  await new Promise<void>((resolve) => member.listen(0, '127.0.0.1', resolve));
  const [server] = serversOf([{ client: { host: '127.0.0.1', port: (member.address() as AddressInfo).port } }]);
  expect(await new MemberProbes().query(server)).toEqual({ kind: 'silent' });
  member.close();
});

it('indents JSON without changing a token', () => {
  const plain = { a: [1, [], {}, { b: 'x, "y": [\\' }], c: null };
  expect(indentedJson(JSON.stringify(plain))).toBe(JSON.stringify(plain, null, 2));
  const exact = '{"id":9007199254740993,"2":1.10,"1":1e400,"id":"\\u00e4 "}';
  expect(compactJson(indentedJson(exact))).toBe(exact);
});
