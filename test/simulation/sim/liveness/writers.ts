import type { Session } from '../../../../src/api/session.ts';
import { ZabError } from '../../../../src/base/model/errors.ts';
import { ProcessDied } from '../../../../src/testing/awaitable.ts';
import { Violation } from '../../../../src/testing/probes/probe.ts';
import type { Simulator } from '../../../../src/testing/simulator.ts';

/** How often a server that has not written yet is asked again, ms. */
const RETRY = 50;

/** The application of each server: it has one session, and one write at a time. */
export class Writers {
  readonly #sim: Simulator;
  readonly #sessions = new Map<number, Session>();
  readonly #busy = new Set<number>();
  /** When the last acknowledged write of each server was issued. */
  readonly #issuedAt = new Map<number, number>();
  readonly #acknowledged: string[] = [];
  #writes = 0;

  constructor(sim: Simulator) {
    this.#sim = sim;
    sim.addProbe({ booted: (id) => void this.#sessions.delete(id) });
  }

  /** Starts a write, unless the server does not serve or still waits for one. */
  offer(id: number): void {
    const sim = this.#sim;
    if (this.#busy.has(id) || !sim.isUp(id) || !sim.node(id).serving) return;
    this.#busy.add(id);
    this.#write(id)
      .catch((error: Error) => {
        if (!(error instanceof ZabError || error instanceof ProcessDied)) sim.kernel.fail(error);
        else if (error.code.startsWith('SESSION_')) this.#sessions.delete(id);
      })
      .finally(() => this.#busy.delete(id));
  }

  async #write(id: number): Promise<void> {
    const session = this.#sessions.get(id) ?? (await this.#sim.openSession(id));
    this.#sessions.set(id, session);
    const [path, issuedAt] = [`/w${++this.#writes}`, this.#sim.now];
    await session.create(path, '');
    this.#acknowledged.push(path);
    this.#issuedAt.set(id, issuedAt);
  }

  /**
   * Writes until `some` or `every` one of the servers has an acknowledgement of a new write. Resolves to false if that
   * takes longer than `within` ms.
   */
  async succeed(which: 'some' | 'every', servers: readonly number[], within: number): Promise<boolean> {
    const sim = this.#sim;
    const began = sim.now;
    const hasWritten = (id: number): boolean => (this.#issuedAt.get(id) ?? -1) >= began;
    const turns = sim.chance.shuffle(servers);
    for (let round = 1; !servers[which](hasWritten); round++) {
      const left = began + within - sim.now;
      if (left <= 0) return false;
      // One write usually suffices, and is cheaper than one at each server.
      for (const id of which === 'some' ? turns.slice(0, round) : turns) if (!hasWritten(id)) this.offer(id);
      await sim.advance(Math.min(RETRY, Math.max(left, 0.001)));
    }
    return true;
  }

  /** AcknowledgedWrites: the tree of a server that is up to date has every acknowledged write. */
  checkAt(id: number): void {
    const tree = this.#sim.treeOf(id);
    const lost = this.#acknowledged.filter((path) => !tree.getData(path));
    if (lost.length > 0) throw new Violation('AcknowledgedWrites', `server ${id} lacks ${lost}`);
  }
}
