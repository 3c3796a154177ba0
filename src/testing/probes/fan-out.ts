import type Long from 'long';
import type { Txn } from '../../base/model/records.ts';
import { NoopProbe, type Probe } from './probe.ts';

/** A probe that sees what a node exposes to its application, rather than the state of its replica. */
export interface ApplicationProbe extends Probe {
  /** The replica has this transaction. If it has a thread of its own, the application may not. */
  reached(server: number, zxid: Long, txn: Txn | null): void;
}

const isOfApplication = (probe: Partial<Probe>): probe is ApplicationProbe => 'reached' in probe;

const tell = <K extends keyof Probe>(probe: Partial<Probe>, call: K, args: Parameters<Probe[K]>): void =>
  (probe[call] as ((...args: Parameters<Probe[K]>) => void) | undefined)?.(...args);

/**
 * Forwards every call to several probes, in order.
 */
export class ProbeFanOut implements Probe {
  readonly #members: Partial<Probe>[];
  /** For each call, the members that do not ignore it. */
  readonly #listeners = new Map<keyof Probe, Partial<Probe>[]>();

  constructor(members: readonly Partial<Probe>[]) {
    this.#members = [...members];
  }

  add(probe: Partial<Probe>): void {
    this.#members.push(probe);
    for (const listeners of this.#listeners.values()) listeners.push(probe);
  }

  /** The two sides of a node whose replica has its own thread. Each notifies its own probes. */
  get sides(): { readonly replica: Probe; readonly application: Probe } {
    const reached = (server: number, zxid: Long, txn: Txn | null): void => {
      for (const member of this.#members) if (isOfApplication(member)) member.reached(server, zxid, txn);
    };
    const replica: Probe = {
      ...this.#side(false),
      applied: (server, txn, tree) => {
        reached(server, txn.header.zxid, txn);
        this.#notifySide(false, 'applied', server, txn, tree);
      },
      shown: (server, tree) => {
        reached(server, tree.lastZxid, null);
        this.#notifySide(false, 'shown', server, tree);
      },
    };
    return { replica, application: this.#side(true) };
  }

  #side(ofApplication: boolean): Probe {
    return {
      ...this,
      role: (...args) => this.#notifySide(ofApplication, 'role', ...args),
      serving: (...args) => this.#notifySide(ofApplication, 'serving', ...args),
      applied: (...args) => this.#notifySide(ofApplication, 'applied', ...args),
      shown: (...args) => this.#notifySide(ofApplication, 'shown', ...args),
    };
  }

  #notifySide<K extends keyof Probe>(ofApplication: boolean, call: K, ...args: Parameters<Probe[K]>): void {
    for (const member of this.#listenersOf(call))
      if (isOfApplication(member) === ofApplication) tell(member, call, args);
  }

  #notify<K extends keyof Probe>(call: K, ...args: Parameters<Probe[K]>): void {
    for (const member of this.#listenersOf(call)) tell(member, call, args);
  }

  #listenersOf(call: keyof Probe): Partial<Probe>[] {
    return this.#listeners.getOrInsertComputed(call, () =>
      this.#members.filter((member) => member[call] !== NoopProbe.prototype[call]),
    );
  }

  readonly booted: Probe['booted'] = (...args) => this.#notify('booted', ...args);
  readonly died: Probe['died'] = (...args) => this.#notify('died', ...args);
  readonly stopping: Probe['stopping'] = (...args) => this.#notify('stopping', ...args);
  readonly stopped: Probe['stopped'] = (...args) => this.#notify('stopped', ...args);
  readonly recovered: Probe['recovered'] = (...args) => this.#notify('recovered', ...args);
  readonly appending: Probe['appending'] = (...args) => this.#notify('appending', ...args);
  readonly truncating: Probe['truncating'] = (...args) => this.#notify('truncating', ...args);
  readonly installing: Probe['installing'] = (...args) => this.#notify('installing', ...args);
  readonly durable: Probe['durable'] = (...args) => this.#notify('durable', ...args);
  readonly truncated: Probe['truncated'] = (...args) => this.#notify('truncated', ...args);
  readonly installed: Probe['installed'] = (...args) => this.#notify('installed', ...args);
  readonly saved: Probe['saved'] = (...args) => this.#notify('saved', ...args);
  readonly epoch: Probe['epoch'] = (...args) => this.#notify('epoch', ...args);
  readonly agreed: Probe['agreed'] = (...args) => this.#notify('agreed', ...args);
  readonly sent: Probe['sent'] = (...args) => this.#notify('sent', ...args);
  readonly received: Probe['received'] = (...args) => this.#notify('received', ...args);
  readonly role: Probe['role'] = (...args) => this.#notify('role', ...args);
  readonly serving: Probe['serving'] = (...args) => this.#notify('serving', ...args);
  readonly applied: Probe['applied'] = (...args) => this.#notify('applied', ...args);
  readonly shown: Probe['shown'] = (...args) => this.#notify('shown', ...args);
  readonly did: Probe['did'] = (...args) => this.#notify('did', ...args);
}
