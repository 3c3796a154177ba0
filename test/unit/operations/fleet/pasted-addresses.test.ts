import { isIPv6 } from 'node:net';
import { expect, test } from 'vitest';
import { parseConnectString } from '../../../../src/client/remote/address.ts';
import { canBeHost } from '../../../../src/client/remote/host-syntax.ts';
import { parseList } from '../../../../src/server/membership/instance-address.ts';
import { resolveFleet } from '../../../../src/server/options/fleet.ts';
import { Chance } from '../../../../src/testing/time/chance.ts';

const fleet = (settings: { discover?: string; host?: string }) => () =>
  resolveFleet({ discover: 'app', ...settings }, () => {});
const refusal = (text: string) =>
  expect.objectContaining({ code: 'BAD_OPTIONS', message: expect.stringContaining(text) });

test.each([
  ['zk1:2888:3888', 'zk1', 'zk1:3888', 'zk1:2181'],
  ['10.0.0.1:2888:3888:observer', '10.0.0.1', '10.0.0.1:3888', '10.0.0.1:2181'],
  ['server.1=zk1:2888:3888;2182', 'zk1', 'zk1:3888', 'zk1:2182'],
  ['server.1=[::1]:2888:3888:participant;0.0.0.0:2182', '[::1]', '[::1]:3888', '[::1]:2182'],
])('the server line %s is refused with the address that each option needs', (line, discover, join, servers) => {
  expect(fleet({ discover: line })).toThrow(refusal(`write "${discover}"`));
  expect(() => parseConnectString(line, 'join')).toThrow(refusal(`election port: "${join}"`));
  expect(() => parseConnectString(line)).toThrow(refusal(`client port, such as "${servers}"`));
  expect(fleet({ host: line })).toThrow(refusal('option host: must be a name or an address, without a port'));
});

test.each([
  ['zk://zk1:2181/app', 'instead of a URL, write "zk1:2181"'],
  ['https://zk1', 'instead of a URL, write "zk1"'],
  ['zk1 zk2', 'commas'],
  ['zk1:2880 zk2:2880', 'commas'],
  ['zk1\nzk2:2880', 'commas'],
  ['zk1;zk2', 'commas'],
  ['"zk1"', 'remove the quotes'],
  ['server.1=zk1:2880', 'without "server.1="'],
  ['[::1', 'IPv6'],
  ['[1::2::3]:2880', 'IPv6'],
  ['::1:28800', 'IPv6'],
  ['2001:db8:1', 'IPv6'],
  ['[fe80::g]', 'IPv6'],
  ['10.0.0.256', 'a host name or an IP address'],
])('%j is refused everywhere', (entry, advice) => {
  expect(fleet({ discover: `app,${entry}` })).toThrow(refusal(advice));
  for (const option of ['servers', 'join']) expect(() => parseConnectString(entry, option)).toThrow(refusal(advice));
  expect(fleet({ host: entry })).toThrow(refusal('option host'));
});

test('discover has no chroot, and needs room for three ports', () => {
  expect(fleet({ discover: 'zk1:2880,zk2:2880/app' })).toThrow(refusal('without "/app"'));
  expect(fleet({ discover: 'zk1:65534' })).toThrow(refusal('at most 65533'));
});

test.each(['::1', 'fe80::1%eth0', '::ffff:10.0.0.1', '1:2:3:4:5:6:7:8', 'my_app.svc.', '127.1', '10.0.0.0377'])(
  '%s is a host',
  (host) => {
    expect(parseList(` ${host} ,\n[${host}]:3000,`, 2880)).toEqual([2880, 3000].map((port) => ({ host, port })));
    expect(fleet({ host })).not.toThrow();
    expect(parseConnectString(`[${host}]`).servers).toEqual([{ host, port: 2181 }]);
  },
);

test('a connect string needs only one server that can exist', () => {
  expect(parseConnectString('ZK=zk1:2181,bücher.example').servers).toHaveLength(2);
});

test('IPv6 addresses are those of the runtime', () => {
  const chance = new Chance(1, 'ipv6');
  const groups = ['', '', '0', '1', 'a', 'db8', 'FFFF', '2888', '12345', '1.2.3.4'];
  for (let i = 0; i < 20_000; i++) {
    const host = Array.from({ length: chance.between(2, 9) }, () => chance.pick(groups)).join(':');
    if (canBeHost(host) !== isIPv6(host)) expect.unreachable(host);
  }
});
