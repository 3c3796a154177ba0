import { describe, expect, test } from 'vitest';
import { createEnsembleNode, digestId, ZabError } from '../../../../src/index.ts';
import { parseZooCfg, type ZooCfgContext } from '../../../../src/operations/zoo-cfg/zoo-cfg.ts';

const BASE = 'dataDir=/var/zk\nclientPort=2181\nautopurge.purgeInterval=1\n';
const THREE = 'server.1=a:2888:3888\nserver.2=b:2888:3888\nserver.3=c:2888:3888\n';

const read = (text: string, context?: ZooCfgContext) => parseZooCfg(BASE + text, context);

/** The lines of the error that a file gives. */
function errorsOf(text: string, context?: ZooCfgContext): string[] {
  try {
    parseZooCfg(text, context);
  } catch (error) {
    expect(error).toBeInstanceOf(ZabError);
    expect(error).toMatchObject({ code: 'BAD_OPTIONS', outcome: 'not-done' });
    return (error as ZabError).message.split('\n');
  }
  return [];
}

const server = (id: number, host: string, more: object = {}) => ({
  id,
  host,
  quorumPort: 2888,
  electionPort: 3888,
  role: 'participant',
  ...more,
});

describe('a file without server lines', () => {
  test('is a standalone server', () => {
    const { options, warnings, autocreate } = read('');
    expect(options).toEqual({
      id: 1,
      standalone: true,
      standaloneEnabled: true,
      servers: [{ id: 1, host: 'localhost', quorumPort: 2888, electionPort: 3888 }],
      dataDir: '/var/zk',
      clientPort: 2181,
      // ZooKeeper's defaults, where they are not this library's.
      tickTime: 3000,
      digest: true,
      extendedTypes: false,
      keepWrittenContainers: false,
      enforceQuota: false,
      autocreate: true,
      insecure: 'warn',
    });
    expect([warnings, autocreate]).toEqual([[], true]);
    expect(createEnsembleNode(options).id).toBe(1);
  });

  test('takes its id from the data directory', () => {
    expect(read('', { myid: '3\n' }).options).toMatchObject({ id: 3, standalone: true, servers: [{ id: 3 }] });
  });

  test('is equivalent to a file with one server line', () => {
    const { options } = read('server.7=a:2888:3888');
    expect(options).toMatchObject({ id: 7, standalone: true, servers: [server(7, 'a')] });
  });
});

test('an ensemble', () => {
  const { options, warnings } = read(`tickTime=2000\ninitLimit=5\nsyncLimit=2\n${THREE}`, { myid: '2\n' });
  expect(options).toMatchObject({ id: 2, standalone: false, tickTime: 2000, initLimit: 5, syncLimit: 2 });
  expect(options.servers).toEqual([server(1, 'a'), server(2, 'b'), server(3, 'c')]);
  expect(warnings).toEqual([]);
  expect(createEnsembleNode(options).id).toBe(2);
});

test('a single server can be configured as an ensemble', () => {
  expect(read('standaloneEnabled=false\nserver.1=a:1:2\nserver.2=b:1:2:observer', { myid: '2' }).options).toMatchObject(
    {
      id: 2,
      standalone: false,
    },
  );
  expect(read('standaloneEnabled=false\nserver.1=a:1:2', { myid: '1' }).options.standalone).toBe(false);
});

describe('server lines', () => {
  test.each<[string, object]>([
    ['h:2888:3888', server(1, 'h')],
    ['10.0.0.1:2888:3888:participant', server(1, '10.0.0.1')],
    ['h:2888:3888:Observer', server(1, 'h', { role: 'observer' })],
    ['h:2888:3888;2181', server(1, 'h', { client: { host: '0.0.0.0', port: 2181 } })],
    ['h:2888:3888:participant;127.0.0.1:2181', server(1, 'h', { client: { host: '127.0.0.1', port: 2181 } })],
    ['[::1]:2888:3888', server(1, '::1')],
    [
      '[2001:db8::1]:2888:3888:observer;[::]:2181',
      server(1, '2001:db8::1', { role: 'observer', client: { host: '::', port: 2181 } }),
    ],
    ['h:2888:3888; 2181', server(1, 'h', { client: { host: '0.0.0.0', port: 2181 } })],
  ])('%s', (line, expected) => {
    expect(
      read(`server.1=${line}\nserver.2=b:2888:3888\nserver.3=c:2888:3888`, { myid: '3' }).options.servers[0],
    ).toEqual(expected);
  });

  const FORM = 'must be host:quorumPort:electionPort[:participant|observer][;[clientHost:]clientPort]';
  test.each([
    ['h', FORM],
    ['h:2888', FORM],
    [':2888:3888', FORM],
    ['h:2888:3888:observer:x', FORM],
    ['h:2888:3888;1;2;3', FORM],
    ['h:2888:3888;1;a:b:c', FORM],
    ['h:2888:3888;a:b:c', FORM],
    ['[::1:2888:3888', FORM],
    ['[::1]2888:3888', FORM],
    ['h:2888:3888:leader', 'the role must be participant or observer'],
    ['h:x:3888', 'quorumPort must be an integer from 1 to 65535'],
    ['h:2888:0', 'electionPort must be an integer from 1 to 65535'],
    ['h:2888:65536', 'electionPort must be an integer from 1 to 65535'],
    ['h:2888:3888;x', 'clientPort must be an integer from 1 to 65535'],
    ['h:2888:2888', 'the quorum port and the election port must differ'],
    [
      'h:2888:3888|i:2888:3888',
      'must name one address: several addresses for one server, separated by |, are not supported',
    ],
  ])('%s is rejected', (line, rule) => {
    expect(errorsOf(`${BASE}server.1=${line}`)).toContain(`line 4: server.1=${line}: ${rule}`);
  });

  test.each([
    ['server.4294967296=a:1:2', 'line 4: server.4294967296=a:1:2: must be an integer from 0 to 4294967295'],
    ['server.-1=a:1:2', 'line 4: server.-1=a:1:2: the key must be server. followed by a number'],
    ['server.x=a:1:2', 'line 4: server.x=a:1:2: the key must be server. followed by a number'],
    ['server.1=a:1:2:observer', 'server lines: at least one server must be a participant'],
    [
      'server.1=a:1:2\nserver.2=b:1:2:observer',
      'server lines: one participant with observers requires standaloneEnabled=false',
    ],
    [THREE, 'myid: the file does not exist in dataDir. It must contain the id of this server'],
    ['standaloneEnabled=false', 'standaloneEnabled=false: requires server lines'],
  ])('%j is rejected', (lines, message) => {
    expect(errorsOf(BASE + lines)).toContain(message);
  });
});

describe('myid', () => {
  test.each(['2', '2\n', ' 2 \r\n', '2\nmore', '02'])('%j is 2', (myid) => {
    expect(read(THREE, { myid }).options.id).toBe(2);
  });

  test.each([
    ['x', 'myid: must be an integer from 0 to 4294967295, not "x"'],
    ['', 'myid: must be an integer from 0 to 4294967295, not ""'],
    ['-1', 'myid: must be an integer from 0 to 4294967295, not "-1"'],
    ['4294967296', 'myid: must be an integer from 0 to 4294967295, not "4294967296"'],
    ['replace this text with ...', 'myid: must be an integer from 0 to 4294967295, not "replace this text with ..."'],
    ['4', 'myid: there is no line server.4'],
  ])('%j is rejected', (myid, message) => {
    expect(errorsOf(BASE + THREE, { myid })).toEqual([message]);
  });
});

describe('groups and weights', () => {
  const GROUPS = `${THREE}group.1=1:2\ngroup.2=3\n`;

  test('make a hierarchical quorum', () => {
    const { options } = read(`${GROUPS}weight.1=0\n`, { myid: '1' });
    expect(options.servers.map(({ id, group, weight }) => [id, group, weight])).toEqual([
      [1, 1, 0],
      [2, 1, 1],
      [3, 2, 1],
    ]);
    expect(createEnsembleNode(options).id).toBe(1);
  });

  test.each([
    [`${THREE}group.1=1:2`, 'group lines: server 3 is not in any group'],
    [`${GROUPS}group.3=3`, 'line 9: group.3=3: server 3 must be in one group only'],
    [`${GROUPS}group.3=9`, 'group lines: there is no line server.9'],
    [`${GROUPS}weight.9=1`, 'weight lines: there is no line server.9'],
    [`${THREE}weight.1=1`, 'weight lines: require group lines'],
    [`${GROUPS}weight.1=x`, 'line 9: weight.1=x: must be an integer from 0 to 2147483647'],
    [`${THREE}group.1=1:x`, 'line 7: group.1=1:x: must be an integer from 0 to 4294967295'],
  ])('%j is rejected', (lines, message) => {
    expect(errorsOf(BASE + lines, { myid: '1' })).toContain(message);
  });
});

describe('the client port', () => {
  const client = (lines: string) => {
    const { options, warnings } = parseZooCfg(`dataDir=/d\nautopurge.purgeInterval=1\n${lines}`, { myid: '1' });
    return [options.clientHost, options.clientPort, ...warnings];
  };
  const own = 'server.1=a:1:2:participant';

  test.each<[string, unknown[]]>([
    ['clientPort=1000', [undefined, 1000]],
    ['clientPort=1000\nclientPortAddress=10.0.0.1', ['10.0.0.1', 1000]],
    ['clientPort=1000\nclientPortAddress=0.0.0.0', ['::', 1000]],
    [`${own};1000`, ['::', 1000]],
    [`${own};0.0.0.0:1000`, ['::', 1000]],
    [`${own};h:1000`, ['h', 1000]],
    [`clientPort=1000\n${own};h:1000`, ['h', 1000]],
    [`clientPort=1000\nclientPortAddress=0.0.0.0\n${own};h:1000`, ['h', 1000]],
    [`clientPort=1000\nclientPortAddress=h\n${own};h:1000`, ['h', 1000]],
    ['', [undefined, undefined, 'clientPort is not set: no client can connect']],
    ['clientPort=0', [undefined, undefined, 'clientPort is not set: no client can connect']],
  ])('%j', (lines, expected) => {
    expect(client(lines)).toEqual(expected);
  });

  test.each([
    ['clientPortAddress=h', 'clientPortAddress: requires clientPort'],
    [`clientPort=1001\n${own};1000`, 'clientPort: differs from the line server.1'],
    [`clientPort=1000\nclientPortAddress=i\n${own};h:1000`, 'clientPort: differs from the line server.1'],
  ])('%j is rejected', (lines, message) => {
    expect(errorsOf(`dataDir=/d\n${lines}`)).toEqual([message]);
  });
});

describe('the dynamic file', () => {
  const context = {
    myid: '1',
    dynamicText: '# by reconfig\nserver.1=a:1:2:participant;2181\nserver.2=b:1:2:observer\nserver.3=c:1:2\n',
  };

  test('has the servers', () => {
    const { options } = parseZooCfg('dataDir=/d\ndynamicConfigFile=/etc/zoo.cfg.dynamic.1', context);
    expect(options.servers.map(({ id, role }) => [id, role])).toEqual([
      [1, 'participant'],
      [2, 'observer'],
      [3, 'participant'],
    ]);
    expect(options.clientPort).toBe(2181);
  });

  test.each<[string, ZooCfgContext, string]>([
    ['server.1=a:1:2', context, 'line 5: server.1=a:1:2: must be in the file that dynamicConfigFile names'],
    ['', { myid: '1' }, 'dynamicConfigFile: no such file'],
    ['', { dynamicText: '' }, 'dynamicConfigFile: the file has no server lines'],
    ['', { dynamicText: '# generated\n\n' }, 'dynamicConfigFile: the file has no server lines'],
    [
      '',
      { dynamicText: 'server.1=a\n' },
      'dynamic file, line 1: server.1=a: must be host:quorumPort:electionPort[:participant|observer][;[clientHost:]clientPort]',
    ],
    [
      '',
      { dynamicText: 'tickTime=1\n' },
      'dynamic file, line 1: tickTime=1: is not allowed in a dynamic file: only server, group and weight lines are',
    ],
    [
      '',
      { dynamicText: 'version=0\n' },
      'dynamic file, line 1: version=0: is not allowed in a dynamic file: only server, group and weight lines are',
    ],
  ])('%j with %j is rejected', (lines, more, message) => {
    expect(errorsOf(`${BASE}dynamicConfigFile=/x\n${lines}`, more)).toContain(message);
  });
});

test('a wildcard address in the server’s own line listens on IPv4 and IPv6, and the line is unchanged', () => {
  const { options } = parseZooCfg(`dataDir=/d\nserver.1=0.0.0.0:1:2;3\nserver.2=b:1:2`, { myid: '1' });
  expect(options.listenHost).toBe('::');
  expect(options.servers[0]).toMatchObject({ host: '0.0.0.0', client: { host: '0.0.0.0', port: 3 } });
});

describe('supported settings', () => {
  test.each<[string, object]>([
    ['dataLogDir=/log', { dataLogDir: '/log' }],
    ['maxClientCnxns=0', { maxClientCnxns: 0 }],
    ['maxCnxns=500', { maxCnxns: 500 }],
    ['minSessionTimeout=1000\nmaxSessionTimeout=60000', { minSessionTimeout: 1000, maxSessionTimeout: 60_000 }],
    ['electionAlg=3', { election: 'fast' }],
    ['autopurge.snapRetainCount=10', { snapRetainCount: 10 }],
    ['quorumListenOnAllIPs=true', { listenHost: '::' }],
    ['electionPortBindRetry=0', { electionPortBindRetry: 0 }],
    ['electionPortBindRetry=100', { electionPortBindRetry: 100 }],
    ['snapCount=1000', { snapCount: 1000 }],
    ['commitLogCount=700', { commitLogCount: 700 }],
    ['globalOutstandingLimit=2000', { globalOutstandingLimit: 2000 }],
    ['maxConcurrentSnapSyncs=4', { snapshotConcurrency: 4 }],
    ['leader.maxConcurrentSnapSyncs=4', { snapshotConcurrency: 4 }],
    ['znode.container.checkIntervalMs=1000', { containerCheckInterval: 1000 }],
    ['jute.maxbuffer=0x400000', { maxRequestBytes: 4_194_304 }],
    ['jute.maxbuffer=4194304', { maxRequestBytes: 4_194_304 }],
    ['4lw.commands.whitelist=*', { fourLetterWords: ['*'] }],
    ['4lw.commands.whitelist=stat, ruok,conf,', { fourLetterWords: ['stat', 'ruok', 'conf'] }],
    ['4lw.commands.whitelist=', { fourLetterWords: [] }],
    ['earlyCommit=false', { earlyCommit: false }],
    ['selfRepair=true', { selfRepair: true }],
    ['leaderTimeout=800', { leaderTimeout: 800 }],
    ['snapSizeLimitInKb=1000', { snapSizeLimitInKb: 1000 }],
    ['db.autocreate=false', { autocreate: false }],
    ['readonlymode.enabled=true', { readOnlyMode: true }],
    ['skipACL=yes', { skipAcl: true }],
    ['skipACL=no', { skipAcl: false }],
    [`DigestAuthenticationProvider.superDigest=${digestId('super:x')}`, { superDigest: digestId('super:x') }],
    ['enforceQuota=TRUE', { enforceQuota: true }],
    ['digest.enabled=false', { digest: false }],
    ['extendedTypesEnabled=true', { extendedTypes: true }],
    ['preAllocSize=65536', {}],
  ])('%s', (line, expected) => {
    const { options, warnings } = read(line);
    expect(options).toMatchObject(expected);
    expect(warnings).toEqual([]);
    expect(createEnsembleNode(options).id).toBe(1);
  });

  test('-1 is the default of a session timeout', () => {
    const { options } = read('minSessionTimeout=-1\nmaxSessionTimeout=-1');
    expect([options.minSessionTimeout, options.maxSessionTimeout]).toEqual([undefined, undefined]);
  });

  test('the last of two lines wins, with a warning', () => {
    const { options, warnings } = read(
      'tickTime=1000\ntickTime=2000\nDigestAuthenticationProvider.superDigest=a\nDigestAuthenticationProvider.superDigest=b:AAAAAAAAAAAAAAAAAAAAAAAAAAA=',
    );
    expect(options.tickTime).toBe(2000);
    expect(warnings).toEqual([
      'line 4: tickTime=1000 is overridden by line 5',
      'line 6: DigestAuthenticationProvider.superDigest=(not shown) is overridden by line 7',
    ]);
  });

  test('datadir.autocreate is passed on', () => {
    expect(read('datadir.autocreate=false').autocreate).toBe(false);
  });
});

describe('invalid values', () => {
  test.each([
    ['tickTime=0', 'must be an integer from 1 to 3600000'],
    ['tickTime=2s', 'must be an integer from 1 to 3600000'],
    ['tickTime=', 'must be an integer from 1 to 3600000'],
    ['tickTime=2000 # ms', 'must be an integer from 1 to 3600000. A comment must be on its own line'],
    ['tickTime="2000"', 'must be an integer from 1 to 3600000. Quotation marks are part of the value'],
    ['initLimit=-1', 'must be an integer from 1 to 2147483647'],
    ['clientPort=65536', 'must be an integer from 0 to 65535'],
    ['dataLogDir=', 'must not be empty'],
    ['electionAlg=1', 'must be 3, the fast election. UDP elections are not supported'],
    ['electionAlg=4', 'must be an integer from 0 to 3'],
    ['peerType=leader', 'the role must be participant or observer'],
    ['standaloneEnabled=yes', 'must be true or false'],
    [
      'autopurge.purgeInterval=daily',
      'must be an integer number of hours, or an integer with the unit ms, s, m, h or d',
    ],
    [
      'DigestAuthenticationProvider.digestAlg=CRC32',
      'must be SHA1, SHA-224, SHA-256, SHA-384, SHA-512, SHA-512/224, SHA-512/256, SHA3-224 to SHA3-512, or MD5',
    ],
  ])('%s: %s', (line, rule) => {
    expect(errorsOf(BASE + line)).toEqual([`line 4: ${line}: ${rule}`]);
  });

  test.each([
    ['clientPort=2181', 'dataDir: must be set'],
    [`${BASE}minSessionTimeout=2000\nmaxSessionTimeout=1000`, 'minSessionTimeout: must not exceed maxSessionTimeout'],
    [`${BASE}a=\\u00`, 'line 4: \\u must be followed by four hexadecimal digits'],
  ])('%j', (text, message) => {
    expect(errorsOf(text)).toContain(message);
  });

  test('all of them are reported together', () => {
    expect(errorsOf('tickTime=x\nsslQuorum=yes\nserver.1=a')).toEqual([
      'line 1: tickTime=x: must be an integer from 1 to 3600000',
      'line 2: sslQuorum=yes: must be true or false',
      'line 3: server.1=a: must be host:quorumPort:electionPort[:participant|observer][;[clientHost:]clientPort]',
      'dataDir: must be set',
    ]);
  });
});

describe('warnings', () => {
  test.each([
    ['tickTIme=2000', 'line 4: tickTIme has no effect: keys are case-sensitive, so write tickTime'],
    [
      'enforce.auth.enable=false',
      'line 4: enforce.auth.enable is unknown and has no effect; the closest match is enforce.auth.enabled',
    ],
    ['toString=1', 'line 4: toString is unknown and has no effect'],
    [
      'dataLogDir="/log"',
      'line 4: dataLogDir="/log" is used verbatim: quotation marks and trailing comments are part of the path',
    ],
    [
      'dataLogDir=/log # fast disk',
      'line 4: dataLogDir=/log # fast disk is used verbatim: quotation marks and trailing comments are part of the path',
    ],
    [
      'extendedTypesEnabled=true\nserver.1001=a:1:2',
      'extendedTypesEnabled: with this setting, ZooKeeper does not start a server with an id above 254',
    ],
    ['dataLogDir=log', 'line 4: dataLogDir=log is relative to the working directory. Prepend ./ if that is intended'],
    ['electionAlg=0', 'line 4: electionAlg=0 is the basic election, which ZooKeeper 3.6 and later do not support'],
    ['electionPortBindRetry=-1', 'line 4: electionPortBindRetry=-1 is treated as 3, the default'],
    ['autopurge.snapRetainCount=1', 'line 4: autopurge.snapRetainCount=1 is treated as 3, the minimum'],
    [
      '4lw.commands.whitelist=stat,gtmk,blah',
      'line 4: 4lw.commands.whitelist=stat,gtmk,blah lists unsupported four-letter words: gtmk, blah',
    ],
    ['autopurge.purgeInterval=0', 'autopurge.purgeInterval is 0: old snapshots and logs are never deleted'],
    ['forceSync=no', 'line 4: forceSync=no has no effect: a change is always on disk before it is acknowledged'],
    [
      'version=100',
      'line 4: version=100 has no effect: the configuration version is the suffix of the dynamic file name',
    ],
  ])('%s', (line, warning) => {
    expect(read(line).warnings).toContain(warning);
  });

  test('settings that contradict a server line', () => {
    expect(read(`${THREE}peerType=observer`, { myid: '1' }).warnings).toEqual([
      'peerType=observer has no effect: the line server.1 says participant',
    ]);
    expect(read(`${THREE}peerType=participant`, { myid: '1' }).warnings).toEqual([]);
  });

  test('with purging off all snapshots are kept', () => {
    const { options } = read('autopurge.purgeInterval=0\nautopurge.snapRetainCount=5');
    expect(options.snapRetainCount).toBe(Number.POSITIVE_INFINITY);
    expect(createEnsembleNode(options).id).toBe(1);
  });
});
