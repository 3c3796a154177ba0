import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { chownSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { freePorts } from '../../examples/support/ports.ts';
import { eventually } from '../ensemble/client.ts';
import { findNginx } from '../prerequisites.ts';
import { ask } from './http.ts';

export const PROXY_USER = { username: 'ops', password: 'proxy password' };

const NOBODY = 65534;

export interface Nginx extends AsyncDisposable {
  readonly port: number;
}

/**
 * Runs an unprivileged nginx on the loopback address, in front of an admin port. `/zookeeper/` has the configuration
 * from the manual. `/bare` has the same without the slash in its location, so that nginx does not redirect.
 */
export async function startNginx(adminPort: number): Promise<Nginx> {
  const prefix = mkdtempSync(join(tmpdir(), 'zab-nginx-'));
  const [port] = await freePorts(1);
  const manual = readFileSync(new URL('../../docs/operations/admin-page.md', import.meta.url), 'utf8');
  const location = /```nginx\n(.*?)```/s
    .exec(manual)![1]
    .replace('127.0.0.1:8080', `127.0.0.1:${adminPort}`)
    .replace('/etc/nginx', prefix);
  const directories = ['client_body', 'proxy', 'fastcgi', 'uwsgi', 'scgi'].map((name) => `${name}_temp_path ${name};`);
  const server = `server { listen 127.0.0.1:${port}; ${location} ${location.replace('/zookeeper/ ', '/bare ')} }`;
  writeFileSync(
    join(prefix, 'nginx.conf'),
    `daemon off; master_process off; pid nginx.pid; events {} http { access_log off; ${directories.join(' ')} ${server} }`,
  );
  writeFileSync(join(prefix, 'zookeeper.htpasswd'), `${PROXY_USER.username}:{PLAIN}${PROXY_USER.password}\n`);
  const user = process.getuid?.() === 0 ? { uid: NOBODY, gid: NOBODY } : undefined;
  if (user !== undefined) chownSync(prefix, user.uid, user.gid);
  const child = spawn(findNginx()!, ['-p', prefix, '-c', 'nginx.conf', '-e', 'error.log'], {
    ...user,
    stdio: ['ignore', 'ignore', 'inherit'],
  });
  const exited = once(child, 'exit');
  const stop = async (): Promise<void> => {
    child.kill();
    await exited;
    rmSync(prefix, { recursive: true, force: true });
  };
  try {
    await eventually('nginx', async () => (await ask(port, '/zookeeper/').catch(() => undefined))?.status === 401);
  } catch (error) {
    await stop();
    throw error;
  }
  return { port, [Symbol.asyncDispose]: stop };
}
