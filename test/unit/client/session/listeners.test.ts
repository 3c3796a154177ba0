import { afterEach, expect, test, vi } from 'vitest';
import type { SessionEvents } from '../../../../src/api/session.ts';
import { GuardedEmitter, logListenerErrors } from '../../../../src/client/session/listeners.ts';
import { defaultLogger } from '../../../../src/client/session/logging.ts';
import type { Logger } from '../../../../src/seams/logger.ts';
import { printedLines } from '../../../support/printed.ts';
import { eventually, passes } from '../../../support/waiting.ts';

afterEach(() => vi.restoreAllMocks());

const error = new Error('a fault of the application');
const throws = (): never => {
  throw error;
};

function emitter(logger: Logger = vi.fn()): GuardedEmitter<SessionEvents> {
  return new GuardedEmitter<SessionEvents>(logListenerErrors(logger));
}

test('a listener that throws or rejects does not affect the others, and is reported to listenerError', async () => {
  const events = emitter();
  const [after, told] = [vi.fn(), vi.fn()];
  events.on('state', throws);
  events.on('state', async () => throws());
  events.on('state', after);
  events.on('listenerError', told);
  events.emit('state', 'closed');
  expect(after).toHaveBeenCalledWith('closed');
  expect(told.mock.calls).toEqual([[error, 'event state']]);
  await eventually(
    'both calls of the listener',
    passes(() => expect(told).toHaveBeenCalledTimes(2)),
  );
});

test('without a listenerError listener the error goes to the logger, or else to the console', () => {
  const logger = vi.fn();
  const logged = emitter(logger);
  logged.on('state', throws);
  logged.emit('state', 'closed');
  expect(logger).toHaveBeenCalledWith('error', 'a listener of the application failed', {
    listener: 'event state',
    error,
  });

  const shown = printedLines();
  const events = emitter(defaultLogger);
  events.on('state', throws);
  events.emit('state', 'closed');
  expect(shown).toEqual([
    expect.stringMatching(/application failed listener=event state .*\n.*\n +at .*listeners.test/),
  ]);
});

test('an error in a listenerError listener is logged', () => {
  const logger = vi.fn();
  const events = emitter(logger);
  events.on('state', throws);
  events.on('listenerError', throws);
  events.emit('state', 'closed');
  expect(logger.mock.calls).toEqual([
    ['error', 'a listener of the application failed', { listener: 'event listenerError', error }],
  ]);
});

test('otherwise it behaves like the emitter that it extends', () => {
  const events = emitter();
  const seen: unknown[] = [];
  function note(this: unknown, state: string): void {
    seen.push(this === events ? state : [this, state]);
  }
  events.on('state', note, 'context').once('state', note);
  expect(events.listeners('state')).toEqual([note, note]);
  events.emit('state', 'suspended');
  events.emit('state', 'connected');
  expect(seen).toEqual([['context', 'suspended'], 'suspended', ['context', 'connected']]);
  events.off('state', note);
  events.addListener('state', note).removeListener('state', note);
  expect([events.emit('state', 'closed'), events.listenerCount('state')]).toEqual([false, 0]);
  expect(() => events.on('state', 'no function' as never)).toThrow(TypeError);
});
