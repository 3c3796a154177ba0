import { expect, test } from 'vitest';
import { isSameSecret } from '../../../../src/base/util/same-secret.ts';

test.each([
  ['', '', true],
  ['secret', 'secret', true],
  ['Jörg €', 'Jörg €', true],
  ['', 'a', false],
  ['a', '', false],
  ['\0', '', false],
  ['', '\0', false],
  ['secret', 'Secret', false],
  ['secret', 'secreT', false],
  ['secret', 'secret1', false],
  ['secret1', 'secret', false],
])('%j and %j: %s', (a, b, same) => expect(isSameSecret(a, b)).toBe(same));
