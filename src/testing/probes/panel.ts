import type Long from 'long';
import type { Txn } from '../../model/records.ts';
import type { Probe } from './probe.ts';

/** A probe that sees what a node exposes to its application, rather than the state of its replica. */
export interface ApplicationProbe extends Probe {
  /** The replica has this transaction. If it has a thread of its own, the application may not. */
  reached(server: number, zxid: Long, txn: Txn | null): void;
}

const isOfApplication = (probe: Partial<Probe>): probe is ApplicationProbe => 'reached' in probe;

/**
 * Forwards every call to several probes, in order.
 *
 * Not part of the public API.
 *
 * @internal
 */
export class Panel implements Probe {
  readonly #members: Partial<Probe>[];

  constructor(members: readonly Partial<Probe>[]) {
    this.#members = [...members];
  }

  add(probe: Partial<Probe>): void {
    this.#members.push(probe);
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
        this.#tellSide(false, 'applied', server, txn, tree);
      },
      shown: (server, tree) => {
        reached(server, tree.lastZxid, null);
        this.#tellSide(false, 'shown', server, tree);
      },
    };
    return { replica, application: this.#side(true) };
  }

  #side(ofApplication: boolean): Probe {
    return {
      ...this,
      role: (...args) => this.#tellSide(ofApplication, 'role', ...args),
      serving: (...args) => this.#tellSide(ofApplication, 'serving', ...args),
      applied: (...args) => this.#tellSide(ofApplication, 'applied', ...args),
      shown: (...args) => this.#tellSide(ofApplication, 'shown', ...args),
    };
  }

  #tellSide<K extends keyof Probe>(ofApplication: boolean, call: K, ...args: Parameters<Probe[K]>): void {
    new Panel(this.#members.filter((member) => isOfApplication(member) === ofApplication)).#tell(call, ...args);
  }

  #tell<K extends keyof Probe>(call: K, ...args: Parameters<Probe[K]>): void {
    for (const member of this.#members)
      (member[call] as ((...args: Parameters<Probe[K]>) => void) | undefined)?.(...args);
  }

  readonly booted: Probe['booted'] = (...args) => this.#tell('booted', ...args);
  readonly died: Probe['died'] = (...args) => this.#tell('died', ...args);
  readonly stopping: Probe['stopping'] = (...args) => this.#tell('stopping', ...args);
  readonly stopped: Probe['stopped'] = (...args) => this.#tell('stopped', ...args);
  readonly recovered: Probe['recovered'] = (...args) => this.#tell('recovered', ...args);
  readonly appending: Probe['appending'] = (...args) => this.#tell('appending', ...args);
  readonly truncating: Probe['truncating'] = (...args) => this.#tell('truncating', ...args);
  readonly installing: Probe['installing'] = (...args) => this.#tell('installing', ...args);
  readonly durable: Probe['durable'] = (...args) => this.#tell('durable', ...args);
  readonly truncated: Probe['truncated'] = (...args) => this.#tell('truncated', ...args);
  readonly installed: Probe['installed'] = (...args) => this.#tell('installed', ...args);
  readonly saved: Probe['saved'] = (...args) => this.#tell('saved', ...args);
  readonly epoch: Probe['epoch'] = (...args) => this.#tell('epoch', ...args);
  readonly agreed: Probe['agreed'] = (...args) => this.#tell('agreed', ...args);
  readonly sent: Probe['sent'] = (...args) => this.#tell('sent', ...args);
  readonly received: Probe['received'] = (...args) => this.#tell('received', ...args);
  readonly role: Probe['role'] = (...args) => this.#tell('role', ...args);
  readonly serving: Probe['serving'] = (...args) => this.#tell('serving', ...args);
  readonly applied: Probe['applied'] = (...args) => this.#tell('applied', ...args);
  readonly shown: Probe['shown'] = (...args) => this.#tell('shown', ...args);
  readonly did: Probe['did'] = (...args) => this.#tell('did', ...args);
}
