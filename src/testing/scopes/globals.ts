import crypto from 'node:crypto';
import { performance } from 'node:perf_hooks';
import type { Chance } from '../time/chance.ts';
import type { Patches } from './patches.ts';
import type { Scope } from './scope.ts';
import { waitingImmediates } from './timers.ts';

/**
 * Replaces the globals that tell the time or return random numbers. They behave as before wherever `current` returns
 * undefined.
 */
export function patchGlobals(patches: Patches, current: () => Scope | undefined): void {
  const simulate = (owner: object, key: string, value: (scope: Scope, args: unknown[]) => unknown): void =>
    patches.intercept(owner, key, (original, args) => {
      const scope = current();
      return scope === undefined ? original() : value(scope, args);
    });

  patches.intercept(globalThis, 'clearImmediate', (clear, [immediate]) => {
    waitingImmediates.delete(immediate as object);
    return clear();
  });
  patches.replace(globalThis, 'Date', (original) => simulatedDate(original as unknown as DateConstructor, current));
  patches.replace(Date.prototype, 'constructor', () => Date);
  simulate(Date, 'now', ({ clock }) => clock.wall());
  // Node.js can be built without Temporal.
  for (const [key, valueAt] of Object.entries(TEMPORAL_NOW))
    simulate(globalThis.Temporal?.Now ?? {}, key, ({ clock }, [zone = Temporal.Now.timeZoneId()]) =>
      valueAt(Temporal.Instant.fromEpochMilliseconds(Math.floor(clock.wall())), zone as Temporal.TimeZoneLike),
    );
  // A test environment can have a `performance` or a `crypto` of its own.
  for (const owner of [globalThis.performance, performance]) simulate(owner, 'now', ({ uptime }) => uptime);
  simulate(process, 'uptime', ({ uptime }) => uptime / 1000);
  simulate(process, 'hrtime', ({ uptime }, [since]) => hrtime(uptime, since as number[] | undefined));
  simulate(process.hrtime, 'bigint', ({ uptime }) => BigInt(Math.round(uptime * 1e6)));
  simulate(Math, 'random', ({ random }) => (random.below(2 ** 21) * 2 ** 32 + random.below(2 ** 32)) / 2 ** 53);
  for (const owner of [globalThis.crypto ?? {}, crypto.webcrypto, crypto])
    simulate(owner, 'randomUUID', ({ random }) => uuid('xxxxxxxx-xxxx-4', random));
  simulate(crypto, 'randomUUIDv7', ({ clock, random }) => {
    const time = Math.floor(clock.wall()).toString(16).padStart(12, '0');
    return uuid(`${time.slice(0, 8)}-${time.slice(8)}-7`, random);
  });
}

const TEMPORAL_NOW: Record<string, (now: Temporal.Instant, zone: Temporal.TimeZoneLike) => unknown> = {
  instant: (now) => now,
  zonedDateTimeISO: (now, zone) => now.toZonedDateTimeISO(zone),
  plainDateTimeISO: (now, zone) => now.toZonedDateTimeISO(zone).toPlainDateTime(),
  plainDateISO: (now, zone) => now.toZonedDateTimeISO(zone).toPlainDate(),
  plainTimeISO: (now, zone) => now.toZonedDateTimeISO(zone).toPlainTime(),
};

function simulatedDate(original: DateConstructor, current: () => Scope | undefined): DateConstructor {
  const now = (): number[] => {
    const scope = current();
    return scope === undefined ? [] : [scope.clock.wall()];
  };
  return new Proxy(original, {
    construct: (target, args, newTarget) => Reflect.construct(target, args.length === 0 ? now() : args, newTarget),
    apply: (target) => String(Reflect.construct(target, now())),
  });
}

function hrtime(ms: number, [seconds, nanoseconds]: readonly number[] = [0, 0]): [number, number] {
  const elapsed = Math.round(ms * 1e6) - seconds * 1e9 - nanoseconds;
  const whole = Math.floor(elapsed / 1e9);
  return [whole, elapsed - whole * 1e9];
}

/** A UUID whose `start` ends with the version. Each `x` in it becomes a random digit. */
const uuid = (start: string, random: Chance): string =>
  `${start}xxx-vxxx-xxxxxxxxxxxx`.replace(/[xv]/g, (digit) =>
    (digit === 'x' ? random.below(16) : 8 + random.below(4)).toString(16),
  );
