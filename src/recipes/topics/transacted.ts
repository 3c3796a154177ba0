import type { MultiOperation } from '../../api/operations.ts';
import type { Session } from '../../api/session.ts';
import type { ZabError } from '../../base/model/errors.ts';
import { TOPIC_MESSAGE } from '../../base/model/recipe-names.ts';
import { childPath, createAndDelete } from '../runtime/znodes/own-znode.ts';
import { createsOf, missingParents, multiInContainers } from '../runtime/znodes/parents.ts';
import { type Message, publication } from './messages.ts';

/** Plans the messages in a transaction of maps. It has no marker in their topics, so it creates their containers. */
export class PlannedMessages {
  /** The operations of all sections. */
  readonly operations: MultiOperation[] = [];
  readonly #session: Session;
  readonly #signal: AbortSignal;
  readonly #parents = new Set<string>();
  readonly #created = new Set<string>();

  constructor(session: Session, signal: AbortSignal) {
    this.#session = session;
    this.#signal = signal;
  }

  /** Resolves to the operations of one section. */
  async add(messages: readonly Message[]): Promise<MultiOperation[]> {
    const byParent = Map.groupBy(messages, ({ topic }) => topic.parent);
    const topics = [...byParent].filter(([parent]) => !this.#parents.has(parent));
    const guesses = await Promise.all(
      topics.map(([parent, [{ topic }]]) =>
        Promise.all([missingParents(this.#session, parent), topic.checkPlace(this.#session, this.#signal)]),
      ),
    );
    const start = this.operations.length;
    for (const [i, [parent]] of topics.entries()) {
      const missing = guesses[i][0].filter((path) => !this.#created.has(path) && this.#created.add(path));
      this.#parents.add(parent);
      this.operations.push(...createsOf(missing, parent, 'container'));
    }
    for (const own of byParent.values()) for (const operation of publication(own)) this.operations.push(operation);
    return this.operations.slice(start);
  }

  /** Deals with an operation that the leader has refused. Rejects unless the guess at the containers was wrong. */
  async repair(error: ZabError): Promise<undefined> {
    if (error.code === 'NODE_EXISTS' && !error.path?.endsWith(TOPIC_MESSAGE)) return;
    if (error.code !== 'NO_NODE') throw error;
    // The leader removes only containers that have had a child.
    const create = (parent: string): Promise<void> =>
      multiInContainers(this.#session, parent, createAndDelete(childPath(parent, 'child')), this.#signal);
    await Promise.all([...this.#parents].map(create));
  }
}
