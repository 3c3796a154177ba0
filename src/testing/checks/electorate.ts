import type { ServerSpec } from '../../api/members.ts';
import { Op } from '../../base/model/codes.ts';
import type { Txn } from '../../base/model/records.ts';
import { compareZxid, ZXID_NONE } from '../../base/model/zxid.ts';
import { octetsToText } from '../../base/util/bytes.ts';
import { CONFIG_PATH } from '../../tree/paths.ts';
import type { ZnodeTree } from '../../tree/tree.ts';
import { serversIn, versionOf } from '../../zab/ensemble-config.ts';
import { QuorumRules } from '../../zab/quorum.ts';
import { NoopProbe } from '../probes/probe.ts';

export type Member = Pick<ServerSpec, 'id' | 'role' | 'weight' | 'group'>;

/** A bit mask. A fleet has more servers over time than a number has bits. */
export type ServerSet = bigint;

/**
 * The participants, according to the latest configuration that any server has delivered or adopted. A set of servers
 * has the same bits for the whole run, regardless of membership.
 */
export class Electorate extends NoopProbe {
  /** A fleet begins without members. */
  readonly isFleet: boolean;
  readonly #bits = new Map<number, ServerSet>();
  readonly #voted = new Set<number>();
  readonly #changed: () => void;
  #first: readonly Member[] = [];
  /** What each server shows. */
  readonly #trees = new Map<number, ZnodeTree>();
  /** The most recently parsed text. Usually all servers have the same. */
  #read: { readonly text: string; readonly servers: readonly Member[] } | null = null;
  #rules!: QuorumRules;
  #version = ZXID_NONE;

  /** `changed` is called after each change of the participants. */
  constructor(servers: readonly Member[], changed: () => void) {
    super();
    this.#changed = changed;
    this.isFleet = servers.length === 0;
    if (!this.isFleet) this.found(servers);
  }

  /** Sets the first members, before any server has a replica. */
  found(servers: readonly Member[]): void {
    this.#first = servers;
    this.#take(servers);
  }

  /** The current participants. */
  get ids(): readonly number[] {
    return this.#rules.ids;
  }

  bit(id: number): ServerSet {
    let bit = this.#bits.get(id);
    if (bit === undefined) this.#bits.set(id, (bit = 1n << BigInt(this.#bits.size)));
    return bit;
  }

  isVoter(id: number): boolean {
    return this.#rules.isVoter(id);
  }

  /** Whether the server has ever been a participant. */
  hasVoted(id: number): boolean {
    return this.#voted.has(id);
  }

  /** The rules of the current participants. */
  get rules(): QuorumRules {
    return this.#rules;
  }

  isQuorum(set: ServerSet, rules = this.#rules): boolean {
    let voters = 0;
    for (const id of rules.ids) if (set & this.bit(id)) voters |= rules.bit(id);
    return rules.isQuorum(voters);
  }

  /** The members that a server shows. */
  shownBy(server: number): readonly Member[] {
    const text = this.#trees.get(server)?.getData(CONFIG_PATH)?.text() ?? '';
    if (this.#read?.text !== text) this.#read = { text, servers: serversIn(text) ?? this.#first };
    return this.#read.servers;
  }

  /** The participants in a set, for messages. */
  names(set: ServerSet): string {
    return this.ids.filter((id) => set & this.bit(id)).join(', ') || 'no server';
  }

  override applied(_server: number, { body }: Txn, _tree: ZnodeTree): void {
    if (body.type === Op.reconfig && body.data !== null) this.#learn(octetsToText(body.data));
  }

  override shown(server: number, tree: ZnodeTree): void {
    this.#trees.set(server, tree);
    this.#learn(tree.getData(CONFIG_PATH)?.text() ?? '');
  }

  /** After an election the first leader may hand over before any server delivers the change. */
  override agreed(_server: number, config: string): void {
    this.#learn(config);
  }

  #learn(text: string): void {
    const version = versionOf(text) ?? ZXID_NONE;
    const servers = serversIn(text);
    if (compareZxid(version, this.#version) <= 0 || servers === null) return;
    this.#version = version;
    this.#take(servers);
    this.#changed();
  }

  #take(servers: readonly Member[]): void {
    const voters = servers.filter(({ role }) => role !== 'observer');
    this.#rules = new QuorumRules(voters);
    for (const { id } of voters) this.#voted.add(id);
  }
}
