import type Long from 'long';
import type { Acl, Id, MultiOp, WriteRequest } from '../../../src/base/model/records.ts';
import { OPEN_ACL, READ_ACL } from '../../../src/tree/acl.ts';
import { check, create, del, type Rig, SERVER, session, set, setAcl } from './support.ts';

/** Numbers that look random and come again with the same seed. */
export function mulberry(seed: number): (bound: number) => number {
  let state = seed;
  return (bound) => {
    state = (state + 0x6d2b79f5) | 0;
    let t = Math.imul(state ^ (state >>> 15), 1 | state);
    t = (t + Math.imul(t ^ (t >>> 7), 61 | t)) ^ t;
    return ((t ^ (t >>> 14)) >>> 0) % bound;
  };
}

const alice: Id = { scheme: 'digest', id: 'alice:hash' };
const ACLS: readonly (readonly Acl[])[] = [
  OPEN_ACL,
  OPEN_ACL,
  OPEN_ACL,
  READ_ACL,
  [{ perms: 31, ...alice }],
  [{ perms: 31, scheme: 'auth', id: '' }],
  [
    { perms: 31, scheme: 'world', id: 'anyone' },
    { perms: 1, ...alice },
  ],
];

/** A client that does anything with few paths, so that names come and go and come again. */
export class Monkey {
  readonly #random: (bound: number) => number;
  #sessions: number[] = [];
  #nextSession = 1;
  #acls = 0;

  constructor(random: (bound: number) => number) {
    this.#random = random;
  }

  #one<T>(items: readonly T[]): T {
    return items[this.#random(items.length)];
  }

  #path(): string {
    const depth = 1 + this.#random(3);
    return Array.from({ length: depth }, () => `/${this.#one(['a', 'b', 'c'])}`).join('');
  }

  #acl(): readonly Acl[] {
    // Now and then a list that nobody had before.
    if (this.#random(6) === 0) return [...OPEN_ACL, { perms: 31, scheme: 'digest', id: `u${this.#acls++}:x` }];
    return this.#one(ACLS);
  }

  #create(): MultiOp {
    const acl = this.#acl();
    const data = this.#random(4) === 0 ? null : (`d${this.#random(1000)}` as never);
    const path = this.#path();
    switch (this.#random(7)) {
      case 0:
        return create(path, { op: 19, flags: 4, acl, data });
      case 1:
        return create(path, { op: 21, flags: this.#one([5, 6]), ttl: 1 + this.#random(500), acl, data });
      default:
        return create(path, { op: this.#one([1, 15]), flags: this.#one([0, 0, 0, 1, 1, 2, 3]), acl, data });
    }
  }

  #op(): MultiOp {
    const version = this.#one([-1, -1, 0, 1]);
    switch (this.#random(8)) {
      case 0:
      case 1:
      case 2:
        return this.#create();
      case 3:
      case 4:
        return del(this.#path(), version);
      case 5:
        return check(this.#path(), version);
      default:
        return set(this.#path(), `v${this.#random(1000)}`, version);
    }
  }

  #record(rig: Rig): WriteRequest {
    switch (this.#random(14)) {
      case 0:
        return setAcl(this.#path(), this.#acl(), this.#one([-1, -1, 0]));
      case 1:
      case 2:
        return { op: 14, ops: Array.from({ length: 1 + this.#random(4) }, () => this.#op()) };
      case 3: {
        const path = this.#one(rig.cleanable().concat(this.#path()));
        return { op: 20, path };
      }
      case 4:
        return this.#quota();
      default:
        return this.#op();
    }
  }

  #quota(): WriteRequest {
    const parts = ['/zookeeper/quota/a', '/zookeeper/quota/a/zookeeper_limits', '/zookeeper/quota/a/zookeeper_stats'];
    const path = this.#one(parts);
    return this.#random(4) === 0
      ? del(path)
      : create(path, { data: (path.endsWith('limits') ? 'count=5,bytes=-1' : '') as never });
  }

  step(rig: Rig): void {
    if (this.#sessions.length === 0 || this.#random(25) === 0) {
      const n = this.#nextSession++;
      this.#sessions.push(n);
      rig.propose({ op: -10, timeout: 4000 + n }, session(n));
      return;
    }
    const at = this.#random(this.#sessions.length);
    const id: Long = session(this.#sessions[at]);
    if (this.#random(25) === 0) {
      this.#sessions.splice(at, 1);
      rig.propose({ op: -11 }, id);
      return;
    }
    const record = this.#record(rig);
    rig.propose(record, record.op === 20 || path(record).startsWith('/zookeeper') ? SERVER : id, [alice]);
  }
}

const path = (record: WriteRequest): string => ('path' in record ? record.path : '');
