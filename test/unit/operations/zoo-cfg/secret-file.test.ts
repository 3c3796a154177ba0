import { writeFileSync } from 'node:fs';
import { expect, test } from 'vitest';
import { secretsInFile } from '../../../../src/nodejs/zoo-cfg/secret-file.ts';
import { scratch } from '../archive/server.ts';

function read(text: string) {
  const file = scratch()('secrets');
  const warnings: string[] = [];
  writeFileSync(file, text);
  return [secretsInFile(file, Error, (warning) => warnings.push(warning)), warnings.length];
}

test.each([
  ['# Ansible managed\n#\n####\nnew\nold\n', ['new', 'old'], 0],
  ['; managed\r\n// managed\r\n  # indented\r\nnew', ['new'], 0],
  ['new\n#retired\n', ['new'], 1],
  ['#alone\n', ['#alone'], 0],
  ['//base64+\n', ['//base64+'], 0],
])('%j has the secrets %j', (text, secrets, warnings) => {
  expect(read(text)).toEqual([secrets, warnings]);
});

test('a file with nothing but a comment is refused', () => {
  expect(() => read('# Ansible managed\n')).toThrow('contains no secret');
});
