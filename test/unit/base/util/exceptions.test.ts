import { runInNewContext } from 'node:vm';
import { expect, test } from 'vitest';
import { asError, ownMessageOf } from '../../../../src/base/util/exceptions.ts';

test.each([
  ['of another realm', runInNewContext('new Error("lost")')],
  ['that only inherits the prototype', Object.assign(Object.create(Error.prototype), { message: 'lost' })],
])('an error %s stays itself, and has its message', (_, error) => {
  expect(asError(error)).toBe(error);
  expect(ownMessageOf(error)).toBe('lost');
});

test('any other thrown value becomes the message of an error', () => {
  expect(asError(7)).toEqual(new Error('7'));
});
