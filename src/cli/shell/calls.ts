import { type Session, ZabError } from '../../index.ts';

/** Settles as `promise` does, or rejects with the signal's reason when that aborts first. */
export function unlessAborted<T>(promise: Promise<T>, signal: AbortSignal): Promise<T> {
  return new Promise((resolve, reject) => {
    const abort = (): void => reject(signal.reason);
    if (signal.aborted) abort();
    signal.addEventListener('abort', abort);
    promise.then(resolve, reject).finally(() => signal.removeEventListener('abort', abort));
  });
}

/** Counts the writes of one command, to report what became of them if it stops early. */
export class Writes {
  /** The changes that a server has confirmed. */
  applied = 0;
  /** The changes that were sent and have no known result. */
  #uncertain = 0;

  get outcome(): string {
    const count = (n: number): string => (n === 1 ? '1 change was' : `${n} changes were`);
    const parts = [
      ...(this.applied > 0 ? [`${count(this.applied)} applied`] : []),
      ...(this.#uncertain > 0 ? [`${count(this.#uncertain)} sent and might still be applied`] : []),
    ];
    return parts.join('; ') || 'nothing was changed';
  }

  async count<T>(call: Promise<T>, changes = 1): Promise<T> {
    this.#uncertain += changes;
    try {
      const result = await call;
      this.#uncertain -= changes;
      this.applied += changes;
      return result;
    } catch (error) {
      if (!(error instanceof ZabError && error.outcome === 'unknown')) this.#uncertain -= changes;
      throw error;
    }
  }
}

/** The session calls that commands use. */
export type Calls = Pick<
  Session,
  | 'addAuth'
  | 'create'
  | 'delete'
  | 'exists'
  | 'getAcl'
  | 'getAllChildrenNumber'
  | 'getChildren'
  | 'getConfig'
  | 'getData'
  | 'getEphemerals'
  | 'multi'
  | 'reconfigure'
  | 'removeWatches'
  | 'setAcl'
  | 'setData'
  | 'sync'
  | 'watch'
  | 'whoAmI'
>;

/** The calls of one command: each ends when `signal` aborts, and `writes` counts the changes. */
export function callsOf(session: Session, signal: AbortSignal, writes: Writes): Calls {
  return {
    create: (path, data, options) => writes.count(session.create(path, data, { ...options, signal })),
    delete: (path, options) => writes.count(session.delete(path, { ...options, signal })),
    setData: (path, data, options) => writes.count(session.setData(path, data, { ...options, signal })),
    setAcl: (path, acl, options) => writes.count(session.setAcl(path, acl, { ...options, signal })),
    multi: (operations) => writes.count(session.multi(operations, { signal }), operations.length),
    reconfigure: (change, options) => writes.count(session.reconfigure(change, { ...options, signal })),
    exists: (path, options) => session.exists(path, { ...options, signal }),
    getData: (path, options) => session.getData(path, { ...options, signal }),
    getChildren: (path, options) => session.getChildren(path, { ...options, signal }),
    getAcl: (path) => session.getAcl(path, { signal }),
    getAllChildrenNumber: (path) => session.getAllChildrenNumber(path, { signal }),
    getEphemerals: (prefix) => session.getEphemerals(prefix, { signal }),
    getConfig: () => session.getConfig({ signal }),
    sync: (path) => session.sync(path, { signal }),
    addAuth: (scheme, credential) => unlessAborted(session.addAuth(scheme, credential), signal),
    whoAmI: () => unlessAborted(session.whoAmI(), signal),
    removeWatches: (path, kind) => unlessAborted(session.removeWatches(path, kind), signal),
    watch: session.watch.bind(session),
  };
}
