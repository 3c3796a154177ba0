import { chownSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { freePorts } from '../../examples/support/ports.ts';
import { RunningChild } from './children.ts';
import { temporaryDirectory } from './directories.ts';
import { findNginx } from './prerequisites.ts';
import { eventually } from './waiting.ts';

const NOBODY = 65534;

export interface Nginx extends AsyncDisposable {
  readonly port: number;
}

/** Runs an unprivileged nginx on the loopback address. `locations` gets the directory for its files. */
export async function runNginx(locations: (prefix: string) => string, upstreams = ''): Promise<Nginx> {
  const prefix = temporaryDirectory('nginx');
  const [port] = await freePorts(1);
  const directories = ['client_body', 'proxy', 'fastcgi', 'uwsgi', 'scgi'].map((name) => `${name}_temp_path ${name};`);
  const server = `server { listen 127.0.0.1:${port}; location = /started { return 204; } ${locations(prefix)} }`;
  writeFileSync(
    join(prefix, 'nginx.conf'),
    `daemon off; master_process off; pid nginx.pid; events {} http { access_log off; ${directories.join(' ')} ${upstreams} ${server} }`,
  );
  const user = process.getuid?.() === 0 ? { uid: NOBODY, gid: NOBODY } : undefined;
  if (user !== undefined) chownSync(prefix, user.uid, user.gid);
  const child = new RunningChild(findNginx()!, ['-p', prefix, '-c', 'nginx.conf', '-e', 'error.log'], {
    ...user,
    stdio: ['ignore', 'ignore', 'inherit'],
  });
  await eventually(
    'nginx',
    async () => (await fetch(`http://127.0.0.1:${port}/started`).catch(() => undefined))?.status === 204,
  );
  return { port, [Symbol.asyncDispose]: async () => void (await child.stop('SIGTERM')) };
}
