import { expect, it, vi } from 'vitest';
import { LightSignal, listenToAbort, unlistenToAbort } from '../../../../src/io/async/abort.ts';

it('tells each listener once, except those that have left', () => {
  const light = new LightSignal();
  const [stays, leaves] = [{ aborted: vi.fn() }, { aborted: vi.fn() }];
  const listener = vi.fn();
  for (const one of [stays, leaves]) listenToAbort(light.signal, one);
  light.signal.addEventListener('abort', listener);
  unlistenToAbort(light.signal, leaves);
  for (const reason of ['first', 'second']) light.abort(reason);
  expect([stays.aborted, leaves.aborted, listener].map(({ mock }) => mock.calls.length)).toEqual([1, 0, 1]);
  expect(light.reason).toBe('first');
});

it('makes its reason only when it is read, and once', () => {
  const [light, reasonOf] = [new LightSignal(), vi.fn(() => new Error('over'))];
  light.abortWith(reasonOf);
  expect(reasonOf).not.toHaveBeenCalled();
  expect(light.native).toBeInstanceOf(AbortSignal);
  expect(light.native.reason).toBe(light.reason);
  expect(reasonOf).toHaveBeenCalledOnce();
});

it("aborts the runtime's signal before any listener runs, and tells the library first", () => {
  const light = new LightSignal();
  const seen: unknown[] = [];
  light.native.addEventListener('abort', () => seen.push('application'));
  light.listen(() => seen.push(light.native.aborted));
  light.abort('over');
  expect(seen).toEqual([true, 'application']);
});
