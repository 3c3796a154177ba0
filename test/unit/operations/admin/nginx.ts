import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { type Nginx, runNginx } from '../../../support/nginx.ts';

export const PROXY_USER = { username: 'ops', password: 'proxy password' };

/**
 * Runs nginx in front of an admin port. `/zookeeper/` has the configuration from the manual.
 * `/bare` has the same without the slash in its location, so that nginx does not redirect.
 */
export function startNginx(adminPort: number): Promise<Nginx> {
  const manual = readFileSync(new URL('../../../../docs/operations/admin-page.md', import.meta.url), 'utf8');
  return runNginx((prefix) => {
    writeFileSync(join(prefix, 'admin.htpasswd'), `${PROXY_USER.username}:{PLAIN}${PROXY_USER.password}\n`);
    const location = /```nginx\n(.*?)```/s
      .exec(manual)![1]
      .replace('127.0.0.1:8080', `127.0.0.1:${adminPort}`)
      .replace('/etc/nginx', prefix);
    return ['/zookeeper/ ', '/bare '].map((path) => location.replace('/admin/ ', path)).join(' ');
  });
}
