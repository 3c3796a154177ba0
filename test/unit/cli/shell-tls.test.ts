import { readFileSync } from 'node:fs';
import { writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { freePorts } from '../../../examples/support/ports.ts';
import { createEnsembleNode, memoryStorage } from '../../../src/index.ts';
import { temporaryDirectory } from '../../support/directories.ts';
import { shell } from './shell-rig.ts';

const store = (name: string): string => join(import.meta.dirname, `../../compatibility/vectors/stores/${name}`);

test('the shell connects over TLS, with files of each kind', async () => {
  const [secureClientPort] = await freePorts(1);
  const clientTls = {
    cert: readFileSync(store('server.pem')),
    key: readFileSync(store('server.pem')),
    ca: readFileSync(store('ca.pem')),
  };
  const servers = [{ id: 1, host: '127.0.0.1', quorumPort: 1, electionPort: 2 }];
  const secure = createEnsembleNode({
    id: 1,
    servers,
    standalone: true,
    storage: memoryStorage(),
    secureClientPort,
    clientTls,
  });
  await secure.start();
  const folder = temporaryDirectory('shell');
  try {
    const passphrase = join(folder, 'passphrase');
    await writeFile(passphrase, 'secret\n');
    const address = `localhost:${secureClientPort}`;
    const target = [address, '--ca', store('ca.pem')];
    const ls = ['ls', '/'];
    const pem = [...target, '--cert', store('server.pem'), '--key', store('server.pem')];
    const java = [address, '--cert', store('server.jks'), '--ca', store('trust.p12'), '--passphrase-file', passphrase];
    for (const files of [pem, java])
      expect(await shell([...files, ...ls])).toMatchObject({ code: 0, stdout: '[zookeeper]\n' });
    const { code, stderr } = await shell([...target, '--json', ...ls]);
    expect([code, JSON.parse(stderr).error]).toEqual([1, 'TLS_CERTIFICATE_REQUIRED']);
    const missing = await shell([...target, '--cert', '/none', ...ls]);
    expect(missing).toMatchObject({ code: 2, stderr: expect.stringContaining('--cert /none: ENOENT') });
  } finally {
    await secure.stop();
  }
});
