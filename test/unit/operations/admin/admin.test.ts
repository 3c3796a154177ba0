import { readFileSync, rmSync, utimesSync } from 'node:fs';
import { request } from 'node:http';
import { createServer } from 'node:net';
import { join } from 'node:path';
import { afterAll, beforeAll, describe, expect, it, vi } from 'vitest';
import { freePorts } from '../../../../examples/support/ports.ts';
import {
  connect,
  createEnsembleNode,
  type EnsembleNode,
  formatZxid,
  memoryStorage,
  type Session,
  ZXID_NONE,
} from '../../../../src/index.ts';
import { SnapshotFileReader } from '../../../../src/io/wire/snapshot.ts';
import { temporaryDirectory } from '../../../support/directories.ts';
import { eventually } from '../../../support/waiting.ts';
import { ask as askWord } from '../../server/client-port/ask.ts';

const captured = (name: string): string =>
  readFileSync(new URL(`../../../compatibility/vectors/admin/${name}.txt`, import.meta.url), 'utf8');

/** Names of the fields in Apache's captured answers, by command. */
function fieldsOf(file: string): Map<string, string[]> {
  const text = captured(`commands-${file}`);
  const answers = [...text.matchAll(/^=== GET \/commands\/(\w+)$[^{]*(\{.*?^\})$/gms)];
  return new Map(answers.map(([, name, json]) => [name, Object.keys(JSON.parse(json))]));
}

const MISSING_HERE = ['get_trace_mask', 'set_trace_mask'];

const OBSERVER = 4;

let folder: string;
let nodes: EnsembleNode[];
let makeNode: (id: number) => EnsembleNode;
let ports: number[];
let prometheusPorts: number[];
let clientPorts: number[];
let leader: number;
let session: Session;

beforeAll(async () => {
  folder = temporaryDirectory('admin');
  const free = await freePorts(20);
  const servers = [1, 2, 3, OBSERVER].map((id) => ({
    id,
    role: id === OBSERVER ? ('observer' as const) : ('participant' as const),
    host: '127.0.0.1',
    quorumPort: free.pop()!,
    electionPort: free.pop()!,
  }));
  ports = servers.map(() => free.pop()!);
  clientPorts = servers.map(() => free.pop()!);
  prometheusPorts = servers.map(() => free.pop()!);
  makeNode = (id) =>
    createEnsembleNode({
      id,
      servers,
      tickTime: 500,
      digest: true,
      commitLogCount: 2,
      dataDir: join(folder, String(id)),
      clientPort: clientPorts[id - 1],
      clientHost: '127.0.0.1',
      admin: { port: ports[id - 1] },
      prometheus: { port: prometheusPorts[id - 1] },
      fourLetterWords: ['*'],
    });
  nodes = servers.map(({ id }) => makeNode(id));
  // The port answers before there is a leader.
  const first = nodes[0].start();
  await eventually('the port', async () => (await ask('/livez').catch(() => undefined))?.status === 200);
  expect(await ask('/readyz')).toMatchObject({ status: 503 });
  expect(JSON.parse((await ask('/commands/ruok')).body)).toEqual({
    command: 'ruok',
    error: 'This ZooKeeper instance is not currently serving requests',
  });
  await Promise.all([first, ...nodes.slice(1).map((node) => node.start())]);
  leader = nodes[0].leaderId!;
  session = await connect(`127.0.0.1:${clientPorts[leader - 1]}`);
  await session.create('/app', 'data', { mode: 'ephemeral' });
  await session.getData('/app', { watch: () => {} });
});

afterAll(async () => {
  await session?.close();
  await Promise.all((nodes ?? []).map((node) => node.stop()));
});

interface Asking {
  readonly id?: number;
  readonly port?: number;
  readonly method?: string;
}

function ask(
  path: string,
  { id = 1, port = ports[id - 1], method = 'GET' }: Asking = {},
): Promise<{ status: number; type: string; body: string }> {
  return new Promise((resolve, reject) => {
    const asking = request({ host: '127.0.0.1', port, path, method }, (response) => {
      let body = '';
      response.setEncoding('utf8');
      response.on('data', (piece) => (body += piece));
      response.on('end', () =>
        resolve({ status: response.statusCode!, type: response.headers['content-type'] ?? '', body }),
      );
    });
    asking.on('error', reject);
    asking.end();
  });
}

const answer = async (name: string, id = leader): Promise<Record<string, object>> =>
  JSON.parse((await ask(`/commands/${name}`, { id })).body);

describe('commands', () => {
  it.each([...fieldsOf('leader')].filter(([name]) => !MISSING_HERE.includes(name)))(
    '%s: the fields that Apache’s server gives, the command and the error last',
    async (name, fields) => {
      const own = Object.keys(await answer(name));
      if (name !== 'environment') expect(own.sort()).toEqual([...fields].sort());
      const { body, type } = await ask(`/commands/${name}`, { id: leader });
      expect(type).toBe('application/json');
      expect(body).toMatch(/\n {2}"command" : "\w+",\n {2}"error" : null\n\}$/);
    },
  );

  it('report the actual state', async () => {
    expect(await answer('leader')).toMatchObject({ is_leader: true, leader_id: leader, leader_ip: '127.0.0.1' });
    const { connections } = await answer('connections');
    expect(connections).toHaveLength(1);
    const id = session.id.toSigned().toString();
    expect((await ask('/commands/connections', { id: leader })).body).toContain(`"session_id" : ${id},`);
    expect(await answer('watches')).toMatchObject({ session_id_to_watched_paths: { [id]: ['/app'] } });
    expect(await answer('dump')).toMatchObject({ session_id_to_ephemeral_paths: { [id]: ['/app'] } });
    expect(await answer('watch_summary')).toMatchObject({ num_connections: 1, num_paths: 1, num_total_watches: 1 });
    expect(Object.keys((await answer('voting_view')).current_config)).toEqual(['1', '2', '3']);
    expect(await answer('monitor')).toMatchObject({ synced_followers: 2, num_alive_connections: 1, znode_count: 6 });
    expect(await answer('stat')).toMatchObject({ command: 'stats', node_count: 6 });
  });

  it('with unknown names return an error, as in ZooKeeper', async () => {
    for (const [path, name] of [
      ['nosuch', 'nosuch'],
      ['srvr/', 'srvr/'],
      ['STAT', 'STAT'],
      ['a%3Cb%3E%22%26', 'a<b>"&'],
      ['constructor', 'constructor'],
    ]) {
      expect(await ask(`/commands/${path}`)).toMatchObject({ status: 200 });
      expect(await answer(path)).toEqual({ command: name, error: `Unknown command: ${name}` });
    }
  });
});

it('monitor has the keys of mntr in every role', async () => {
  for (const { id, role } of nodes) {
    const monitor = await answer('monitor', id);
    const keys = (await askWord(clientPorts[id - 1], 'mntr')).match(/(?<=^zk_)\S+/gm)!;
    // The series of a learner can appear between the two requests.
    const fixed = (names: string[]): string[] => names.filter((name) => !/_\d+_/.test(name));
    expect(fixed(Object.keys(monitor))).toEqual([...fixed(keys), 'command', 'error']);
    expect(monitor.peer_state).toBe(`${role} - broadcast`);
    expect(Number(monitor.non_mtls_local_conn_count)).toBe(id === leader ? 1 : 0);
  }
});

it('observers reports the traffic of an observer, and observer_connection_stat_reset resets it', async () => {
  const observer = async () => ((await answer('observers')).observers as Record<string, number>[])[0];
  await using forwarding = await nodes[OBSERVER - 1].openSession();
  for (let i = 0; i < 10; i++) await forwarding.sync();
  const before = await observer();
  const [, theirs] = /"observers" : \[ (\{.*?\})/s.exec(captured('commands-leader'))!;
  expect(Object.keys(before)).toEqual(Object.keys(JSON.parse(theirs)));
  expect(before).toMatchObject({ sid: OBSERVER, requests: 11, last_zxid: nodes[leader - 1].tree.lastZxid.toNumber() });
  expect(Math.min(before.packets_sent, before.packets_received)).toBeGreaterThan(11);
  for (const { id } of nodes)
    expect(await answer('orst', id)).toEqual({ command: 'observer_connection_stat_reset', error: null });
  expect(await observer()).toMatchObject({ requests: 0, established: before.established });
});

it('gives Prometheus every series and quantile of an Apache leader', async () => {
  const seriesOf = (text: string): string[] =>
    [...text.matchAll(/^(?:# TYPE (.*)|([a-z]\w*(?:\{.*\})?) \S+)$/gm)].map(([, type, series]) =>
      (type ?? series).replace(/key="[^"]*"/, 'key').replace(',}', '}'),
    );
  const own = new Set(seriesOf((await ask('/metrics', { port: prometheusPorts[leader - 1] })).body));
  const theirs = seriesOf(captured('metrics-leader'));
  expect(theirs).toContain('fsynctime{quantile="0.5"}');
  // These depend on the JVM, the operating system or a quota.
  const optional = /^(?:jvm_(?!pause)|process_|quota_)|_file_descriptor_count/;
  expect(theirs.filter((series) => !own.has(series) && !optional.test(series))).toEqual([]);
});

it('streams a snapshot to callers with all permissions', async () => {
  const get = (authorization?: string) =>
    fetch(
      `http://127.0.0.1:${ports[leader - 1]}/commands/snapshot`,
      authorization === undefined ? {} : { headers: { authorization } },
    );
  const missing = await get();
  expect([missing.status, await missing.json()]).toEqual([
    401,
    { command: 'snapshot', error: 'Auth info is missing for the command' },
  ]);
  for (const wrong of ['digest', 'Basic c3VwZXI6dGVzdA==', '']) expect((await get(wrong)).status).toBe(401);
  // More than one piece of the file, each of which is written where the last one was.
  const large = Array.from({ length: 20 }, (_, i) => `/large${i}`);
  await Promise.all(large.map((path) => session.create(path, 'x'.repeat(100_000))));
  await nodes[leader - 1].tree.reached(session.lastZxid);
  const answer = await get('digest ann:pass');
  expect(answer.headers.get('last_zxid')).toBe(formatZxid(nodes[leader - 1].tree.lastZxid));
  const paths: string[] = [];
  const reader = new SnapshotFileReader(ZXID_NONE, {
    begin() {},
    nodes: (batch) => void paths.push(...batch.map(({ path }) => path)),
    end() {},
  });
  reader.push(new Uint8Array(await answer.arrayBuffer()));
  reader.end();
  await Promise.all(large.map((path) => session.delete(path)));
  expect(paths).toContain('/app');
  await session.setAcl('/', [{ perms: 1, scheme: 'world', id: 'anyone' }]);
  await nodes[leader - 1].tree.reached(session.lastZxid);
  expect((await get('digest ann:pass')).status).toBe(403);
});

it('has a page of links, health, and nothing else', async () => {
  expect((await ask('/commands')).body).toContain('<a href="commands/zabstate">zabstate</a>\n<br/>\n');
  expect((await ask('/commands/')).body).toContain('<a href="zabstate">');
  expect(await ask('/readyz')).toMatchObject({ status: 200, body: `serving: server 1, ${nodes[0].role}\n` });
  expect(await ask('/none')).toMatchObject({ status: 404 });
  expect(await ask('/commands/%ff')).toMatchObject({ status: 400 });
  expect(await ask('/commands/ruok', { method: 'POST' })).toMatchObject({ status: 405 });
  expect(await ask('/commands/ruok', { method: 'HEAD' })).toMatchObject({ status: 200, body: '' });
});

it('gives Prometheus all metrics, or those that it asks for', async () => {
  const all = await ask('/metrics', { port: prometheusPorts[0] });
  expect(all).toMatchObject({ status: 200, type: 'text/plain; version=0.0.4; charset=utf-8' });
  expect(all.body).toMatch(/^# TYPE znode_count gauge\nznode_count 6$/m);
  expect(all.body).toMatch(/^jvm_memory_bytes_used\{area="heap"\} \d+$/m);
  const some = await ask('/metrics?name[]=znode_count&name[]=uptime', { port: prometheusPorts[0] });
  expect(some.body.match(/^# TYPE/gm)).toHaveLength(2);
});

it('last_snapshot names the snapshot that a start has written or loaded', async () => {
  const [port] = await freePorts(1);
  const dataDir = join(folder, 'restarted');
  const servers = [{ id: 1, host: '127.0.0.1', quorumPort: 1, electionPort: 2 }];
  const afterStart = async (): Promise<{ zxid: string; timestamp: number }> => {
    await using node = createEnsembleNode({ id: 1, servers, standalone: true, dataDir, admin: { port } });
    await node.start();
    await eventually('the port', async () => (await ask('/readyz', { port }).catch(() => undefined))?.status === 200);
    return JSON.parse((await ask('/commands/last_snapshot', { port })).body);
  };
  const begin = Math.floor(Date.now() / 1000);
  const first = await afterStart();
  expect(first.zxid).toBe('0');
  expect(first.timestamp).toBeGreaterThanOrEqual(begin);
  utimesSync(join(dataDir, 'version-2', 'snapshot.0'), 1_700_000_000, 1_700_000_000);
  expect(await afterStart()).toMatchObject({ zxid: '0', timestamp: 1_700_000_000 });
});

it('server_stats counts the log writes that reach fsyncWarningThreshold', async () => {
  const [port] = await freePorts(1);
  const storage = memoryStorage();
  const open = vi.spyOn(storage, 'open');
  const servers = [{ id: 1, host: '127.0.0.1', quorumPort: 1, electionPort: 2 }];
  await using node = createEnsembleNode({ id: 1, servers, standalone: true, storage, admin: { port } });
  await node.start();
  await eventually('the port', async () => (await ask('/readyz', { port }).catch(() => undefined))?.status === 200);
  for (const ms of [999, 1000, 5000]) open.mock.calls[0][0].flushed?.(ms);
  expect((await ask('/commands/srvr', { port })).body).toContain('"fsync_threshold_exceed_count" : 2,');
});

it('last_snapshot names the snapshot that a learner has received', async () => {
  await nodes[OBSERVER - 1].stop();
  rmSync(join(folder, String(OBSERVER)), { recursive: true });
  nodes[OBSERVER - 1] = makeNode(OBSERVER);
  await nodes[OBSERVER - 1].start();
  expect(await answer('monitor')).toMatchObject({ snap_count: 1 });
  expect(await answer('last_snapshot', OBSERVER)).toMatchObject({ zxid: nodes[leader - 1].tree.lastZxid.toString(16) });
});

it('a port in use is logged, and the server serves without it', async () => {
  const taken = createServer();
  await new Promise<void>((resolve) => taken.listen(0, '127.0.0.1', resolve));
  const { port } = taken.address() as { port: number };
  const log: string[] = [];
  const node = createEnsembleNode({
    id: 1,
    servers: [{ id: 1, host: '127.0.0.1', quorumPort: 1, electionPort: 2 }],
    standalone: true,
    dataDir: join(folder, 'alone'),
    admin: { port },
    logger: (level, text) => log.push(`${level} ${text}`),
  });
  await node.start();
  await eventually('the line in the log', async () =>
    log.some((line) => line.startsWith(`error admin server cannot listen on 127.0.0.1:${port}`)),
  );
  expect(node.serving).toBe(true);
  await node.stop();
  await new Promise((resolve) => taken.close(resolve));
});

it('rejects an invalid address', () => {
  const make = (admin: object) => () =>
    createEnsembleNode({
      id: 1,
      servers: [{ id: 1, host: 'a', quorumPort: 1, electionPort: 2 }],
      dataDir: folder,
      admin: admin as never,
    });
  expect(make({ port: -1 })).toThrow('option admin.port');
  expect(make({ port: 8080, host: '' })).toThrow('option admin.host');
});
