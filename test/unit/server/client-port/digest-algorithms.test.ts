import { createHash } from 'node:crypto';
import { afterEach, expect, test } from 'vitest';
import { CREATOR_ALL_ACL, connect, digestId } from '../../../../src/index.ts';
import { parseZooCfg } from '../../../../src/operations/zoo-cfg/zoo-cfg.ts';
import { as, askJson, startServer, stopServers } from '../../operations/admin/http.ts';

afterEach(stopServers);

test.each([
  ['SHA', 'sha1'],
  ['sha-256', 'sha256'],
  ['SHA-384', 'sha384'],
  ['SHA-512/256', 'sha512-256'],
  ['SHA3-512', 'sha3-512'],
  ['MD5', 'md5'],
])('digestAlg %s computes the ids of clients, of the admin port and of the super user', async (digestAlg, name) => {
  const { clients, port } = await startServer({ digestAlg, superDigest: digestId('super:secret', digestAlg) });
  const zoe = await connect(clients, { auth: [{ scheme: 'digest', credential: 'zoë:pa:ss' }] });
  await zoe.create('/a', 'x', { acl: CREATOR_ALL_ACL });
  const id = `zoë:${createHash(name).update('zoë:pa:ss').digest('base64')}`;
  expect([(await zoe.getAcl('/a')).acl[0].id, digestId('zoë:pa:ss', digestAlg)]).toEqual([id, id]);
  await zoe.close();
  expect(await askJson(port, '/api/znode?path=/a', as('digest super:secret'))).toMatchObject({ data: btoa('x') });
  expect(await askJson(port, '/api/znode?path=/a', as('digest super:wrong'))).toMatchObject({ isHidden: true });
});

test('digestId remains usable as a map callback', () => {
  expect(['a:b', 'a:b'].map(digestId)).toEqual([digestId('a:b', 'SHA1'), digestId('a:b')]);
});

test('an unknown algorithm, and a superDigest from a different algorithm, are rejected', async () => {
  for (const digestAlg of ['CRC32', '', 5, null, () => 'text'])
    await expect(startServer({ digestAlg } as never)).rejects.toThrow('option digestAlg');
  await expect(startServer({ digestAlg: 'SHA-256', superDigest: digestId('super:x') })).rejects.toThrow(
    'option superDigest',
  );
});

test('a file may name the algorithm after the superDigest, which must match it', () => {
  const superDigest = digestId('super:x', 'SHA3-256');
  const file = `dataDir=/d\nDigestAuthenticationProvider.superDigest=${superDigest}\n`;
  expect(parseZooCfg(`${file}DigestAuthenticationProvider.digestAlg=SHA3-256`).options).toMatchObject({
    digestAlg: 'SHA3-256',
    superDigest,
  });
  const { options, warnings } = parseZooCfg(file);
  expect(options.superDigest).toBeUndefined();
  expect(warnings).toContainEqual(expect.stringContaining('superDigest matches no password'));
});
