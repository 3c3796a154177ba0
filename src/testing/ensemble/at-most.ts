import { clearTimeout, setTimeout } from '../../base/util/host-timers.ts';

/** Waits up to `ms` for `work`. A race would leave its loser pending, which a test runner reports as a leak. */
export const atMost = (ms: number, work: Promise<unknown>): Promise<unknown> =>
  new Promise((resolve, reject) => {
    const timer = setTimeout(resolve, ms);
    work.then(resolve, reject).finally(() => clearTimeout(timer));
  });
