import type { Simulator } from '../../../src/testing/simulator.ts';
import type { Caller, Stage } from './caller.ts';

const VOLLEYS = 12;

/**
 * Makes conflicts whose replies arrive just after their calls have timed out, and keeps the next attempts in flight.
 *
 * Under steady contention sessions take turns and seldom conflict. So in a *volley* all callers are idle and then begin
 * the same action at once. One of them has a timeout, and repeats the action a little later. As its writes leave, the
 * leader stalls for between one and two timeouts.
 */
export async function actInVolleys(
  sim: Simulator,
  callers: readonly Caller[],
  { chance }: Stage,
  drawAction: () => (caller: Caller) => Promise<unknown>,
): Promise<void> {
  for (let i = 0; i < VOLLEYS; i++) {
    const [action, timeout] = [drawAction(), chance.between(40, 150)];
    const unlucky = chance.pick(callers.filter(({ instance }) => instance.id !== sim.leader));
    let stalls = chance.between(2, 3);
    unlucky.beforeWrite = (): void => {
      if (sim.leader && stalls-- > 0) sim.pause(sim.leader, chance.between(timeout, 2 * timeout));
    };
    unlucky.nextTimeout = timeout;
    const later = unlucky.instance.sleep(chance.between(1, timeout)).then(() => action(unlucky));
    await Promise.all([...callers.map((caller) => action(caller)), later]);
    unlucky.beforeWrite = undefined;
    await unlucky.instance.sleep(timeout);
  }
}
