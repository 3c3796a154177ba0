import { expect, onTestFinished, test, vi } from 'vitest';
import { notServing } from '../../../../src/client/session/calls.ts';
import { ReadyCalls } from '../../../../src/client/session/ready.ts';

test('the work of waiting grows linearly with the number of calls', async () => {
  const filter = vi.spyOn(Array.prototype, 'filter');
  onTestFinished(() => filter.mockRestore());
  const ready = new ReadyCalls();
  const calls = Array.from({ length: 2000 }, () => ready.wait(undefined, () => notServing()));
  const visited = (filter.mock.contexts as unknown[][]).reduce((sum, { length }) => sum + length, 0);
  expect(visited).toBeLessThan(3 * calls.length);
  ready.succeed();
  await Promise.all(calls);
});

test('aborted calls are dropped while others wait', async () => {
  const ready = new ReadyCalls();
  const waiting = ready.wait(undefined, () => notServing()).catch(({ message }) => message);
  for (let i = 0; i < 100; i++) {
    const abort = new AbortController();
    const call = ready.wait({ signal: abort.signal }, () => notServing());
    abort.abort();
    await expect(call).rejects.toMatchObject({ code: 'ABORTED' });
  }
  const errorOf = vi.fn(() => new Error('stopped'));
  ready.fail(errorOf);
  expect(errorOf.mock.calls.length).toBeLessThan(4);
  expect(await waiting).toBe('stopped');
});
