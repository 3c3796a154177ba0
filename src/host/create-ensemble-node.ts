import type { EnsembleNode } from '../api/node.ts';
import type { PortableNodeOptions } from '../api/node-options.ts';
import { createServedNode } from '../node/create.ts';
import { LocalNode } from '../node/ensemble-node.ts';
import { type JoinPlace, joinEnsemble, type LearntOptions } from '../node/join.ts';
import { type FoundEnsemble, MemberSearch, type SearchTarget } from '../node/member-search.ts';
import { resolveOptions } from '../replica/options.ts';
import { type Warn, warnerOf } from '../session/option-rules.ts';
import { applicationOptions } from '../thread/application-options.ts';
import { RemoteReplica } from '../thread/remote-replica.ts';
import { keptMembers } from './config/stored-members.ts';
import { checkedNodeOptions, servicesOf, withDefaults, withoutModuleParts } from './defaults.ts';
import type { EnsembleNodeOptions } from './options.ts';
import { startThread, threadStart } from './thread/replica-thread.ts';
import { searchInThread } from './thread/search-thread.ts';

/** Another name for {@link EnsembleNodeOptions}. */
export type NodeOptions = EnsembleNodeOptions;

/** Options of {@link createEnsembleNode} for a server that joins a running ensemble. */
export interface JoinOptions extends Omit<EnsembleNodeOptions, LearntOptions>, JoinPlace {}

/**
 * Creates a replica of an ensemble in this process. It does nothing before its `start()`. Throws a
 * ZabError with code BAD_OPTIONS if an option is not valid, and warns of one that is unknown.
 */
export function createEnsembleNode(options: EnsembleNodeOptions): EnsembleNode;
/**
 * Starts a replica that joins a running ensemble, and resolves when it is a member. Called again
 * with the same options, it starts the member that it is. While no member answers it waits, and
 * never begins an ensemble of its own. Every server needs `reconfigEnabled`.
 *
 * Rejects with BAD_OPTIONS, with ABORTED when the signal aborts, with RECONFIG_DISABLED, with
 * AUTH_FAILED or a {@link TlsError} if the login or TLS fails at every member that it asks, and with a
 * {@link DataError} if the data directory belongs to another ensemble.
 */
export function createEnsembleNode(options: JoinOptions): Promise<EnsembleNode>;
export function createEnsembleNode(options: JoinOptions | EnsembleNodeOptions): Promise<EnsembleNode> | EnsembleNode {
  const warn = warnerOf(options);
  if (isJoining(options)) return join(options, warn);
  const checked = checkedNodeOptions(options, warn);
  const { standalone, thread = false } = checked;
  return thread === false
    ? createServedNode(withDefaults(checked, standalone === true), servicesOf(checked))
    : threadedNode(checked, warn);
}

const isJoining = (options: JoinOptions | EnsembleNodeOptions): options is JoinOptions =>
  (options as JoinOptions)?.join !== undefined;

/** A node whose replica gets a thread of its own when it starts. */
function threadedNode(options: EnsembleNodeOptions, warn: Warn): EnsembleNode {
  const start = threadStart(options);
  const { id, standalone, audit } = options;
  const local = start.module === null ? options : withoutModuleParts(options);
  const own = applicationOptions(resolveOptions(withDefaults(local, standalone === true)));
  // Reports a wrong option of the HTTP ports now, and not at the start.
  servicesOf(options);
  const parts = {
    open: () => startThread(`replica ${id}`, start, warn),
    audit: typeof audit === 'function' ? audit : undefined,
  };
  return new LocalNode(own, (hooks) => new RemoteReplica(own, hooks, parts));
}

async function join(given: JoinOptions, warn: Warn): Promise<EnsembleNode> {
  const options = checkedNodeOptions(given, warn);
  const { join: _join, self: _self, signal: _signal, ...own } = options;
  const { dataDir, thread = false } = own;
  const start = thread === false ? null : threadStart(own);
  const services = servicesOf(options);
  const parts = withDefaults(start?.module ? withoutModuleParts(options) : options, false);
  const search = (target: SearchTarget): Promise<FoundEnsemble> =>
    start?.module ? searchInThread(start, target, parts, warn) : new MemberSearch(target, parts).found;
  const create = (learnt: PortableNodeOptions): EnsembleNode => {
    const { id, servers, configVersion, reconfigEnabled, ensembleId } = learnt;
    if (thread === false) return createServedNode(learnt, services);
    return threadedNode({ ...own, id, servers, configVersion, reconfigEnabled, ensembleId }, warn);
  };
  return joinEnsemble(parts, { memory: dataDir === undefined ? null : keptMembers(dataDir), search, create });
}
