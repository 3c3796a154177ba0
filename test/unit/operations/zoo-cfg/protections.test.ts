import { describe, expect, test } from 'vitest';
import { parseZooCfg } from '../../../../src/operations/zoo-cfg/zoo-cfg.ts';

/* A line that asks for a restriction is applied or refused. The lines of a case are separated by ` & `. */

const BASE = 'dataDir=/d & clientPort=2181 & autopurge.purgeInterval=1';
const TLS = 'secureClientPort=2281 & ssl.keyStore.location=/own & ssl.trustStore.location=/servers';
const QUORUM_TLS = 'ssl.quorum.keyStore.location=/own & ssl.quorum.trustStore.location=/servers';
const PROMETHEUS = 'metricsProvider.className=org.apache.zookeeper.metrics.prometheus.PrometheusMetricsProvider';
const SASL = 'java.security.auth.login.config=/jaas & sessionRequireClientSASLAuth=true';

const parse = (lines: string) => parseZooCfg(lines.replaceAll(' & ', '\n'), { myid: '1' });

/** Expects one error, which names the first line. */
function expectRefusal(lines: string, message: string): void {
  const read = () => parse(`${lines} & ${BASE}`);
  expect(read).toThrow(message);
  expect(read).toThrow(new RegExp(`^line 1: ${RegExp.escape(lines.split('=')[0])}.*$`));
}

describe('a key that is not implemented', () => {
  test.each([
    [`ssl.server.trustStore.location=/clients & ${TLS}`, 'verified with ssl.trustStore.location'],
    [`ssl.quorum.server.trustStore.location=/clients & ${QUORUM_TLS}`, 'verified with ssl.quorum.trustStore.location'],
    [`ssl.authProvider=groups & ${TLS}`, 'every certificate'],
    ['authProvider.1=org.example.LdapDigestProvider', 'Write authProvider.SCHEME=FILE.js'],
    ['DigestAuthenticationProvider.enabled=false', 'always enabled'],
    ['IPAuthenticationProvider.usexforwardedfor=true & admin.enableServer=true', 'the address of the proxy'],
    [`metricsProvider.httpsPort=7443 & ${PROMETHEUS}`, 'plain HTTP'],
    [`metricsProvider.ssl.need.client.auth=true & ${PROMETHEUS}`, 'plain HTTP'],
    ['requireClientAuthScheme=sasl', 'Write sessionRequireClientSASLAuth=true'],
  ])('is refused: %s', expectRefusal);

  test.each([
    'ssl.server.trustStore.location=/clients',
    `ssl.server.trustStore.location=/servers & ${TLS}`,
    `ssl.server.trustStore.location=/clients & ssl.clientAuth=none & ${TLS}`,
    `ssl.quorum.server.trustStore.location=/clients & ${TLS}`,
    `ssl.quorum.client.keyStore.location=/dialling & ${QUORUM_TLS}`,
    'authProvider.1=org.example.TokenProvider & authProvider.token=/token.mjs',
    'IPAuthenticationProvider.usexforwardedfor=true',
    `metricsProvider.httpsPort=7443 & metricsProvider.httpPort=7000 & ${PROMETHEUS}`,
    `requireClientAuthScheme=sasl & ${SASL}`,
    'quorum.auth.learner.loginContext=QuorumLearner',
  ])('only warns if it would restrict nothing: %s', (lines) => {
    expect(parse(`${lines} & ${BASE}`).warnings).toEqual([expect.stringMatching(/^line 1: .* has no effect: /)]);
  });
});

describe('an unknown key', () => {
  test.each([
    'ssl.server.truststore.location=/clients',
    'ssl.keystore.location=/own',
    'ssl.allowedSubjects=CN=app',
    'sslquorum=true',
    'zookeeper.sslQuorum=true',
    '-Dzookeeper.sessionRequireClientSASLAuth=true',
    'quorum.auth.enablesasl=true',
    'enforce.auth.enable=true',
    'admin.forceHTTPS=true',
    'admin.snapshot.enable=false',
    'clientportaddress=127.0.0.1',
    'metricsProvider.httphost=127.0.0.1',
    'clientSecretfile=/secret',
    'com.sun.net.ssl.checkRevocation=true',
    'jdk.tls.disabledAlgorithms=RSA',
  ])('is refused: %s', (line) => expectRefusal(line, 'might be meant to restrict access'));

  test.each([
    'sslquorum=false',
    'ssl.hostnameverification=false',
    'admin.snapshot.enable=true',
    'zookeeper.superUser=admin',
    'zookeeper.sasl.client=true',
    'allowsaslfailedclients=true',
    ';sslQuorum=true',
    'jaasLoginRenew=3600000',
    'accessLog=/log',
    'author=ops',
    'maxclientcnxns=10',
  ])('only warns if it restricts no access: %s', (line) => {
    expect(parse(`${line} & ${BASE}`).warnings).toHaveLength(1);
  });

  test.each([
    ['datadir=/d', 'datadir has no effect: keys are case-sensitive, so write dataDir'],
    [
      'DATADIR=/d & server.1=a:1:2 & server.2=b:1:2',
      'DATADIR has no effect: keys are case-sensitive, so write dataDir',
    ],
    ['data_dir=/d', 'data_dir is unknown and has no effect; the closest match is dataDir'],
    ['Server.1=a:1:2 & dataDir=/d', 'Server.1 has no effect: keys are case-sensitive, so write server.1'],
    [
      'dynamicconfigfile=/f & dataDir=/d',
      'dynamicconfigfile has no effect: keys are case-sensitive, so write dynamicConfigFile',
    ],
  ])('is named as the cause if the server lacks its data or its members: %s', (lines, message) => {
    expect(() => parseZooCfg(lines.replaceAll(' & ', '\n'))).toThrow(new RegExp(`^line 1: ${message}$`));
  });
});

test.each([
  'ssl.hostnameVerification=yes',
  'ssl.quorum.hostnameVerification=true # always',
  'ssl.clientHostnameVerification=1',
  'ssl.crl=on',
  'enforce.auth.enabled="true"',
  'sessionRequireClientSASLAuth=ture',
  'requireKerberosConfig=yes',
])('%s is refused, because it would count as false', (line) => expectRefusal(line, 'must be true or false'));

test('the defaults of these keys cause no warning', () => {
  const defaults = `ssl.authProvider=x509 & ssl.sslProvider=JDK & ssl.allowReverseDnsLookup=false & ssl.crl=false &
    ssl.server.trustStore.location= & DigestAuthenticationProvider.enabled=true & enforce.auth.enabled=false &
    IPAuthenticationProvider.usexforwardedfor=false & admin.enableServer=true`.replaceAll(/&\s+/g, '& ');
  expect(parse(`${defaults} & ${TLS} & ${BASE}`).warnings).toEqual([]);
});

test("the file of ZooKeeper's container image, and a secured one, are accepted", () => {
  const image = `dataDir=/data & dataLogDir=/datalog & tickTime=2000 & initLimit=5 & syncLimit=2
    autopurge.snapRetainCount=3 & autopurge.purgeInterval=0 & maxClientCnxns=60 & standaloneEnabled=true
    admin.enableServer=true & server.1=zk1:2888:3888;2181`;
  expect(parse(image).warnings).toEqual([expect.stringContaining('purgeInterval is 0')]);
  const secured = `${BASE} & ${TLS} & ${QUORUM_TLS} & ${SASL} & ${PROMETHEUS} & sslQuorum=true & ssl.clientAuth=need
    authProvider.1=org.apache.zookeeper.server.auth.SASLAuthenticationProvider & 4lw.commands.whitelist=ruok, mntr
    server.1=zk1:2888:3888 & server.2=zk2:2888:3888 & server.3=zk3:2888:3888`;
  expect(parse(secured).warnings).toEqual([]);
});

test.each([
  'client.secure=true',
  'zookeeper.client.secure=true',
  'zookeeper.ssl.keyStore.location=/own',
  'ssl.keystore.type=PEM',
  'zookeeper.sasl.serverconfig=Server',
  'ssl.server.trustStore.location=/./servers',
])('%s loses no protection, and only causes a warning', (line) => {
  expect(parse(`${line} & ${TLS} & ${BASE}`).warnings).toEqual([expect.stringMatching(/^line 1: /)]);
});
