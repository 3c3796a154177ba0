import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { connect, digestId, OPEN_ACL, Perms, type Session } from '../../../src/index.ts';
import { temporaryDirectory } from '../../support/directories.ts';
import { type ServerOptions, startServer, stopServers } from '../operations/admin/http.ts';

const sessions: Session[] = [];

export async function closeAll(): Promise<void> {
  await Promise.all(sessions.splice(0).map((session) => session.close().catch(() => {})));
  await stopServers();
}

export const SUPER = ['--auth', 'digest:super:secret'];
export const ANN = { scheme: 'digest', id: digestId('ann:pass'), perms: Perms.ALL };
export const BINARY = Uint8Array.from({ length: 256 }, (_, i) => i);

/** A server that supports TTLs, and a session that may do anything there. */
export async function server(options: ServerOptions = {}) {
  const started = await startServer({ extendedTypes: true, superDigest: digestId('super:secret'), ...options });
  const session = await connect(started.clients, { auth: [{ scheme: 'digest', credential: 'super:secret' }] });
  sessions.push(session);
  return { ...started, session, address: started.clients };
}

/** Creates a subtree with every kind of data, ACL and mode. */
export async function createVariety(session: Session, root: string) {
  await session.create(root, '\ufefftext \u001b[0m\n"é😀"\u2028');
  await session.create(`${root}/binary`, BINARY);
  await session.create(`${root}/empty`, '');
  await session.create(`${root}/null`, null);
  await session.create(`${root}/o'brien "ü"`, 'null');
  await session.create(`${root}/container`, 'c', { mode: 'container' });
  await session.create(`${root}/container/child`);
  await session.create(`${root}/ttl`, 't', { mode: 'persistentTtl', ttl: 2 ** 39 + 5 });
  await session.create(`${root}/secret`, 's', { acl: [ANN, { scheme: 'ip', id: '10.0.0.0/8', perms: Perms.READ }] });
  await session.create(`${root}/secret/child`, 's', { acl: [{ scheme: 'x509', id: 'CN=a,O=b', perms: 0 }] });
  await session.create(`${root}/read-only`, 'r', { acl: [{ ...OPEN_ACL[0], perms: Perms.READ }] });
  await session.create(`${root}/read-only/child`, 'r');
}

/** The data and ACL of each znode, by relative path, as an ordinary client reads them. */
export async function contents(session: Session, root: string, path = ''): Promise<Record<string, unknown>> {
  const full = root + path;
  const [{ data }, { acl }, { children }] = await Promise.all([
    session.getData(full),
    session.getAcl(full),
    session.getChildren(full),
  ]);
  const below = await Promise.all(children.map((name) => contents(session, root, `${path}/${name}`)));
  return Object.assign({ [path]: { data: data && Buffer.from(data).toString('hex'), acl } }, ...below);
}

let files = 0;
export function fileWith(content: string | Uint8Array) {
  const file = join(temporaryDirectory('subtree'), `${++files}.json`);
  writeFileSync(file, content);
  return file;
}

export const exportOf = (path: string, znodes: unknown[]) =>
  JSON.stringify({ format: 'zab-ensemble subtree', version: 1, path, znodes });

/** More znodes than fit into one transaction. */
export const many = (root: string, count = 1200) => [
  { path: root },
  ...Array.from({ length: count }, (_, i) => ({ path: `${root}/n${i}`, data: `${i}` })),
];
