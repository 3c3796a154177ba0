import { recordOf } from '../../../../src/testing/fleet/memberships.ts';
import type { Chance } from '../../../../src/testing/time/chance.ts';
import type { Environment } from './environment.ts';

/**
 * For `duration` ms, lookups can fail, be slow, be up to 30 s old, and omit any instance. That stays within the manual's
 * assumption: either every answer contains one common instance, or fewer than twice `voters` disks ever exist.
 */
export function staleDns(env: Environment, chance: Chance, duration: number): void {
  const { sim, fleet, dns: accurate } = env;
  const isFew = (disks: number): boolean => disks < 2 * fleet.settings.voters;
  /** The instance that every answer contains; null if answers are arbitrary. */
  let anchor = isFew(env.instances.length) && chance.chance(0.3) ? null : chance.pick(env.instances);
  const [lag, omitted] = [chance.pick([0, 3000, 30_000]), chance.pick([0, 0.3, 0.7])];
  const [failing, delay] = [chance.pick([0, 0.3]), chance.pick([5, 3000])];
  const history: { readonly at: number; readonly addresses: readonly string[] }[] = [];
  const running = () => env.instances.filter(({ machine }) => machine.up).map(({ address }) => address);
  sim.addProbe({ booted: () => history.push({ at: sim.now, addresses: running() }) });

  const end = sim.now + duration;
  env.dnsDelay = () => (sim.now > end ? 1 : chance.below(delay));
  env.dns = (instance) => {
    if (sim.now > end) return accurate(instance);
    if (chance.chance(failing)) return null;
    const asOf = sim.now - chance.below(lag + 1);
    const stale = history.findLast(({ at }) => at <= asOf)?.addresses ?? [];
    return [...new Set([...stale.filter(() => !chance.chance(omitted)), ...(anchor ? [anchor.address] : [])])];
  };

  const { nextId } = fleet.surroundings;
  fleet.surroundings.nextId = () => (anchor !== null || isFew(fleet.all.size + 1) ? nextId!() : null);
  fleet.surroundings.mayKeepOnly = (kept) => {
    // Answers can switch to any instance that has joined.
    const next = anchor === null || kept.includes(anchor) ? anchor : kept.find((one) => recordOf(one)?.ensemble);
    if (next !== undefined) anchor = next;
    return next !== undefined;
  };
}
