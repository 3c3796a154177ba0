import { type Session, ZabError } from 'zab-ensemble';
import { keepSession } from 'zab-ensemble/recipes';
import type { Chance } from 'zab-ensemble/testing';
import type { Simulator } from '../../../../src/testing/simulator.ts';

/** A znode that the operator has deleted, or may have. */
export interface Deleted {
  readonly path: string;
  readonly czxid: Session['id'];
  /** Its data. */
  readonly label: string;
}

export interface OperatorOptions {
  /** The shortest and the longest pause between two deletions, ms. */
  readonly pause?: readonly [number, number];
  /** How likely the operator goes one level further down before choosing what to delete, 0 to 1. */
  readonly descent?: number;
}

/**
 * A person at a shell who deletes znodes at or below `roots`: any of them, with everything below it.
 * Half of the seeds have no such person, so that the rules also judge runs without exemptions.
 */
export class Operator {
  readonly #sim: Simulator;
  readonly #deleted = new Map<string, Deleted>();
  /** Paths whose deletion is in flight, or has an unknown outcome. */
  readonly #targets = new Set<string>();
  #isStopped = false;
  #isBusy = false;

  constructor(sim: Simulator, roots: readonly string[], { pause = [100, 1500], descent = 0.8 }: OperatorOptions = {}) {
    this.#sim = sim;
    if (sim.chance.chance(0.5)) return;
    // The znode at a path can be replaced while the request is in flight.
    sim.addProbe({ applied: (_server, _txn, tree) => this.#note(tree) });
    sim.client('operator').spawn(async ({ connect, clock, sleep, chance }) => {
      const kept = keepSession((signal) => connect({ signal }), { clock });
      this.#isBusy = true;
      while (!this.#isStopped || this.#targets.size > 0) {
        await sleep(chance.between(...pause));
        try {
          const session = await kept.ready();
          await session.sync();
          this.#targets.clear();
          if (!this.#isStopped) await this.#deleteOne(session, chance.pick(roots), descent, chance);
        } catch (error) {
          if (!(error instanceof ZabError)) throw error;
        }
      }
      this.#isBusy = false;
    });
  }

  /** Whether a znode was deleted that matches. It is true before any client can learn of the deletion. */
  hasDeleted(matches: (znode: Deleted) => boolean = () => true): boolean {
    return [...this.#deleted.values()].some(matches);
  }

  /** Resolves when no deletion can follow. */
  async stop(): Promise<void> {
    this.#isStopped = true;
    await this.#sim.until(() => !this.#isBusy);
  }

  async #deleteOne(session: Session, root: string, descent: number, chance: Chance): Promise<void> {
    let path = root;
    while (chance.chance(descent)) {
      const { children } = await session.getChildren(path);
      if (children.length === 0) break;
      path = `${path}/${chance.pick(children)}`;
    }
    const paths = await subtree(session, path);
    this.#sim.note(`the operator deletes ${path}`);
    for (const one of paths) this.#targets.add(one);
    for (const id of this.#sim.servers)
      if (this.#sim.isUp(id) && this.#sim.node(id).serving) this.#note(this.#sim.treeOf(id));
    // As `deleteall` does it: children first, in one transaction or one after the other.
    const outcomes = chance.chance(0.5)
      ? await Promise.allSettled([session.multi(paths.map((one) => ({ type: 'delete', path: one })))])
      : await Promise.allSettled(paths.map((one) => session.delete(one)));
    if (outcomes.every((one) => one.status === 'fulfilled' || one.reason.outcome === 'not-done')) this.#targets.clear();
  }

  #note(tree: ReturnType<Simulator['treeOf']>): void {
    for (const path of this.#targets) {
      const znode = tree.getData(path);
      if (znode !== undefined)
        this.#deleted.set(`${znode.stat.czxid} ${path}`, { path, czxid: znode.stat.czxid, label: znode.text() });
    }
  }
}

/** The paths of a znode and all below it, children first. */
async function subtree(session: Session, path: string): Promise<string[]> {
  const { children } = await session.getChildren(path);
  const below = await Promise.all(children.map((name) => subtree(session, `${path}/${name}`).catch(() => [])));
  return [...below.flat(), path];
}
