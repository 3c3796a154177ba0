import type { ServerSpec } from '../../api/members.ts';
import { parseInteger } from '../../base/util/integer.ts';
import { MAX_SERVER_ID } from '../../client/session/session-id.ts';
import { readServerLine, type ServerLine } from './server-line.ts';

const KEY = /^(server|group|weight)\.(.*)$/;

/**
 * The `server.N`, `group.N` and `weight.N` lines that define an ensemble's members, in a configuration file or a
 * reconfig request.
 */
export class MemberLines {
  readonly servers = new Map<number, ServerLine>();
  readonly #groups = new Map<number, number>();
  readonly #weights = new Map<number, number>();

  static has(key: string): boolean {
    return KEY.test(key);
  }

  /** Adds a line. Throws a RangeError with the rule that it violates. */
  add(key: string, value: string): void {
    const [, kind, name] = KEY.exec(key) as RegExpExecArray;
    if (!/^\d{1,15}$/.test(name)) throw new RangeError(`the key must be ${kind}. followed by a number`);
    const id = Number(name);
    if (kind === 'weight') this.#weights.set(id, parseInteger(value, 0));
    else if (kind === 'server') this.servers.set(parseInteger(name, 0, MAX_SERVER_ID), readServerLine(id, value));
    else {
      for (const member of value.split(':')) {
        const server = parseInteger(member.trim(), 0, MAX_SERVER_ID);
        if (this.#groups.has(server)) throw new RangeError(`server ${server} must be in one group only`);
        this.#groups.set(server, id);
      }
    }
  }

  /** The rules that the lines violate in combination. */
  problems(): string[] {
    const problems: string[] = [];
    for (const [kind, ids] of [
      ['group', this.#groups.keys()],
      ['weight', this.#weights.keys()],
    ] as const) {
      for (const id of ids) if (!this.servers.has(id)) problems.push(`${kind} lines: there is no line server.${id}`);
    }
    if (this.#groups.size === 0 && this.#weights.size > 0) problems.push('weight lines: require group lines');
    if (this.#groups.size === 0) return problems;
    for (const [id, { server }] of this.servers) {
      if (server.role !== 'observer' && !this.#groups.has(id))
        problems.push(`group lines: server ${id} is not in any group`);
    }
    return problems;
  }

  specs(): ServerSpec[] {
    return [...this.servers.values()].map(({ server, client }) => {
      const group = this.#groups.get(server.id);
      return {
        ...server,
        ...(group === undefined ? {} : { group, weight: this.#weights.get(server.id) ?? 1 }),
        ...(client === null ? {} : { client }),
      };
    });
  }
}
