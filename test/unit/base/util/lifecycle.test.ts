import { expect, test } from 'vitest';
import { Lifecycle } from '../../../../src/base/util/lifecycle.ts';

test('an illegal transition throws and leaves the state unchanged', () => {
  const life = new Lifecycle<'open' | 'closed'>({ open: ['closed'], closed: [] }, 'open');
  life.enter('closed');
  expect(() => life.enter('open')).toThrow('illegal transition from closed to open');
  expect(life.state).toBe('closed');
});
