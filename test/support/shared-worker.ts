import { aroundAll, vi } from 'vitest';
import { THRESHOLDS } from '../../src/base/util/thresholds.ts';
import { Tracker } from '../../src/testing/scopes/tracker.ts';
import { Kernel } from '../../src/testing/time/kernel.ts';
import { currentScope } from './scope.ts';

/* Vitest runs this module before each file in a shared worker. It undoes what that file leaves behind for the next. */

const thresholds = { ...THRESHOLDS };
const { acquire } = Tracker.prototype;
const trackers = new Map<object, Tracker>();
const { keepRunning } = Kernel.prototype;
const owned = new WeakSet<Kernel>();

// A simulation runs for as long as any of its calls is pending, so it is closed with the test or file that started it.
Kernel.prototype.keepRunning = function (promise) {
  if (!owned.has(this)) currentScope().own('process', () => this.close());
  owned.add(this);
  return keepRunning.call(this, promise);
};

Tracker.prototype.acquire = function (user, simulatesGlobals) {
  trackers.set(user, this);
  acquire.call(this, user, simulatesGlobals);
};

function restore(): void {
  vi.restoreAllMocks();
  vi.unstubAllEnvs();
  Object.assign(THRESHOLDS, thresholds);
  Tracker.prototype.acquire = acquire;
  Kernel.prototype.keepRunning = keepRunning;
  // An open simulation keeps async hooks enabled, which slow down every promise.
  for (const [user, tracker] of trackers) tracker.release(user);
}

aroundAll((runFile) => runFile().finally(restore));
