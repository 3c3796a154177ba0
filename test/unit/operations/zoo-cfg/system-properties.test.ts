import { describe, expect, test } from 'vitest';
import { digestId } from '../../../../src/index.ts';
import { parseZooCfg } from '../../../../src/operations/zoo-cfg/zoo-cfg.ts';

/*
 * What ZooKeeper 3.8 makes of values that its own reader does not look at: each key has a rule of its own in the code
 * that asks for the system property.
 */

const read = (line: string) => {
  const { options, warnings } = parseZooCfg(`dataDir=/d\nclientPort=2181\nautopurge.purgeInterval=1\n${line}`);
  return { options, warnings };
};

test.each<[string, object, string | null]>([
  // Only the word yes.
  ['skipACL=yes', { skipAcl: true }, null],
  ['skipACL=no', { skipAcl: false }, null],
  ['skipACL=false', { skipAcl: false }, null],
  ['skipACL=true', { skipAcl: false }, 'is treated as no, so ACLs are checked: only the value yes disables them'],
  ['skipACL=YES', { skipAcl: false }, 'is treated as no, so ACLs are checked: only the value yes disables them'],
  ['skipACL="yes"', { skipAcl: false }, 'is treated as no, so ACLs are checked: only the value yes disables them'],
  // Only the word true, in any case.
  ['enforceQuota=True', { enforceQuota: true }, null],
  ['enforceQuota=no', { enforceQuota: false }, null],
  ['enforceQuota=yes', { enforceQuota: false }, 'is treated as false: only the unquoted value true enables it'],
  [
    'extendedTypesEnabled="true"',
    { extendedTypes: false },
    'is treated as false: only the unquoted value true enables it',
  ],
  ['digest.enabled=1', { digest: false }, 'is treated as false: only the unquoted value true enables it'],
  // Numbers as Java's Integer.decode parses them. An invalid one leaves the default.
  ['snapCount=0x1000', { snapCount: 4096 }, null],
  ['snapSizeLimitInKb=8192', { snapSizeLimitInKb: 8192 }, null],
  ['snapSizeLimitInKb=-1', { snapSizeLimitInKb: 0 }, null],
  ['snapCount=#ff', { snapCount: 255 }, null],
  ['snapCount=010', { snapCount: 8 }, null],
  ['snapCount=0', { snapCount: 2 }, 'is treated as 2, the minimum'],
  ['snapCount=100k', { snapCount: undefined }, 'is not an integer, so the default is used'],
  ['snapCount=09', { snapCount: undefined }, 'is not an integer, so the default is used'],
  ['snapCount=0x80000000', { snapCount: undefined }, 'is not an integer, so the default is used'],
  ['maxCnxns=-1', { maxCnxns: 0 }, 'is treated as 0, the minimum'],
  ['commitLogCount=100', { commitLogCount: 500 }, 'is treated as 500, the minimum'],
  ['jute.maxbuffer=4MB', { maxRequestBytes: undefined }, 'is not an integer, so the default is used'],
  // Only the word no, or false; here neither makes a difference.
  ['forceSync=false', {}, 'has no effect: a change is always on disk before it is acknowledged'],
  ['leaderServes=yes', {}, null],
  ['admin.enableServer=false', {}, null],
  ['admin.enableServer=true', { admin: { port: 8080 } }, null],
  [
    'admin.enableServer="false"',
    { admin: { port: 8080 } },
    'opens the admin port, as in ZooKeeper: only the value false disables it',
  ],
  // Words that ZooKeeper does not know are ignored.
  [
    '4lw.commands.whitelist=stat ruok, mntr,RUOK',
    { fourLetterWords: ['mntr'] },
    'lists unsupported four-letter words: stat ruok, RUOK',
  ],
  ['preAllocSize=64M', {}, null],
])('%s', (line, expected, warning) => {
  const { options, warnings } = read(line);
  expect({ ...expected, ...options }).toEqual({ ...options, ...expected });
  expect(warnings).toEqual(warning === null ? [] : [`line 4: ${line} ${warning}`]);
});

test.each([
  'skipACL=yes',
  'snapCount=5',
  'jute.maxbuffer=5000',
  'tickTime=100',
  'emulate353TTLNodes=true',
  'sslQuorum=false',
])('zookeeper.%s has no effect in the file', (line) => {
  const { options, warnings } = read(`zookeeper.${line}`);
  expect(options).toEqual(read('').options);
  const key = line.slice(0, line.indexOf('='));
  expect(warnings).toEqual([
    `line 4: zookeeper.${line} has no effect: ZooKeeper adds the prefix zookeeper. to the keys of this file itself, so write ${key}`,
  ]);
});

test('the short key for the super digest is specific to this server', () => {
  const { options, warnings } = read(`superDigest=${digestId('super:x')}`);
  expect(options.superDigest).toBe(digestId('super:x'));
  expect(warnings).toEqual([
    'line 4: superDigest=(not shown) works here, but ZooKeeper accepts only DigestAuthenticationProvider.superDigest',
  ]);
});

describe('no message shows a secret', () => {
  const SECRET = 'hunter2';
  const said = (lines: string, context = {}): string => {
    try {
      const { warnings } = parseZooCfg(`dataDir=/d\nclientPort=2181\n${lines}`, context);
      return warnings.join('\n');
    } catch (error) {
      return `${(error as Error).stack} ${JSON.stringify(error)}`;
    }
  };
  test.each([
    `DigestAuthenticationProvider.superDigest=super:${SECRET}`,
    `zookeeper.DigestAuthenticationProvider.superDigest=${SECRET}`,
    `superDigest=${SECRET}\nsuperDigest=`,
    `ssl.keyStore.password=${SECRET}\nssl.keyStore.password=`,
    `zookeeper.ssl.quorum.trustStore.password=${SECRET}`,
    `SASLAuthenticationProvider.superPassword=${SECRET}\nSASLAuthenticationProvider.superPassword=`,
    // Misspelt, broken over lines, or copied from a JAAS file.
    `ssl.keyStore.pasword=${SECRET}`,
    `ssl.keyStore.password=\n${SECRET}`,
    `Server {\n  org.apache.zookeeper.server.auth.DigestLoginModule required\n  user_super="${SECRET}";\n};`,
    `dynamicConfigFile=/x\nserver.1=a:1:2`,
  ])('%j', (lines) => {
    const text = said(lines, { dynamicText: `user_super=${SECRET}\nssl.keyStore.password=${SECRET}` });
    expect(text).toMatch(/line \d/);
    expect(text).not.toContain(SECRET);
  });
});
