import { readFileSync } from 'node:fs';
import { describe, expect, test } from 'vitest';
import { createEnsembleNode } from '../../../../src/index.ts';
import { parseZooCfg } from '../../../../src/operations/zoo-cfg/zoo-cfg.ts';

/*
 * What ZooKeeper 3.8.0 makes of files of the kinds that people have, from its source and from trying them. Where a
 * newer one reads more, that counts.
 */

const textOf = (name: string): string => readFileSync(new URL(`files/${name}.cfg`, import.meta.url), 'latin1');
const read = (name: string, myid?: string) => parseZooCfg(textOf(name), { myid });

describe('server ids', () => {
  test.each([
    ['numbered-from-0', '0', [0, 1, 2]],
    ['numbered-from-1001', '1257', [1001, 1002, 1003, 1257]],
  ])('%s', (name, myid, ids) => {
    const { options, warnings } = read(name, myid);
    expect([options.id, options.standalone, options.servers.map(({ id }) => id)]).toEqual([Number(myid), false, ids]);
    expect(warnings).toEqual([]);
    expect(createEnsembleNode(options).id).toBe(Number(myid));
  });

  test('a standalone server may have a different id than its only server line', () => {
    const { options, warnings } = parseZooCfg(
      'dataDir=/d\nclientPort=1\nautopurge.purgeInterval=1\nserver.0=h:1:2;2181',
      { myid: '7' },
    );
    expect(options).toMatchObject({ id: 7, standalone: true, servers: [{ id: 7, host: 'h' }], clientPort: 1 });
    expect(warnings).toEqual([]);
  });
});

test('values that do not mean what they appear to', () => {
  const { options, warnings } = read('meant-otherwise');
  // Minutes came with 3.10; before, ZooKeeper refused them.
  expect(options).toMatchObject({ skipAcl: false, extendedTypes: false, maxClientCnxns: 0, minSessionTimeout: 1 });
  expect(options.snapRetainCount).toBeUndefined();
  expect(options.snapCount).toBeUndefined();
  expect(warnings.map((warning) => warning.slice(0, warning.indexOf(':')))).toEqual([
    'line 4',
    'line 5',
    'line 6',
    'line 7',
  ]);
  expect(createEnsembleNode(options).id).toBe(1);
});

test('secrets', () => {
  const { options, warnings } = read('secrets');
  expect(options.superDigest).toBeUndefined();
  expect(warnings).toHaveLength(1);
  expect(warnings.join('\n')).not.toContain('not-for-logs');
});

test('a lone server with standaloneEnabled=false', () => {
  expect(read('lone-leader', '1').options).toMatchObject({ id: 1, standalone: false, clientPort: 2181 });
});

test('server lines with a secure client port', () => {
  const { options, warnings } = read('second-client-part', '1');
  expect(options.servers.map(({ client }) => client?.port)).toEqual([2181, 2181, undefined]);
  expect([options.clientPort, warnings]).toEqual([2181, []]);
  const second = read('second-client-part', '2');
  expect(second.options).toMatchObject({ clientPort: 2181, secureClientPort: 2281 });
  const third = read('second-client-part', '3');
  expect([third.options.clientPort, third.options.secureClientPort]).toEqual([undefined, 2281]);
  expect([second.warnings, third.warnings]).toEqual([[], []]);
});
