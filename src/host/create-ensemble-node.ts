import type { EnsembleNode } from '../api/node.ts';
import type { PortableNodeOptions } from '../api/node-options.ts';
import { createServedNode } from '../node/create.ts';
import { LocalNode } from '../node/ensemble-node.ts';
import { type DiscoveredOptions, type JoinSettings, joinEnsemble } from '../node/join.ts';
import { type FoundEnsemble, MemberSearch, type SearchTarget } from '../node/member-search.ts';
import { resolveOptions } from '../replica/options.ts';
import { type Warn, warnerOf } from '../session/option-rules.ts';
import { applicationOptions } from '../thread/application-options.ts';
import { RemoteReplica } from '../thread/remote-replica.ts';
import { membershipStore } from './config/stored-members.ts';
import { checkedNodeOptions, servicesOf, withDefaults, withoutModuleParts } from './defaults.ts';
import type { EnsembleNodeOptions } from './options.ts';
import { startThread, threadStart } from './thread/replica-thread.ts';
import { searchInThread } from './thread/search-thread.ts';

/** Options of {@link createEnsembleNode} for a server that joins a running ensemble. */
export interface JoinOptions extends Omit<EnsembleNodeOptions, DiscoveredOptions>, JoinSettings {}

/**
 * Creates a replica of an ensemble in this process. It does nothing until `start()` is called. Throws a ZabError with
 * code BAD_OPTIONS for an invalid option, and emits a warning for an unknown one.
 */
export function createEnsembleNode(options: EnsembleNodeOptions): EnsembleNode;
/**
 * Starts a replica that joins a running ensemble, and resolves once it is a member. Calling it again with the same
 * options restarts that member. While no member responds it keeps waiting, and it never bootstraps an ensemble of its
 * own. Every server needs `reconfigEnabled`.
 *
 * Rejects with BAD_OPTIONS, with RECONFIG_DISABLED, with ABORTED if the signal aborts, with AUTH_FAILED or a
 * {@link TlsError} if SASL or TLS fails on every member that it contacts, and with a {@link DataError} if the data
 * directory belongs to another ensemble.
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

/** A node whose replica runs in a worker thread, which is created on start. */
function threadedNode(options: EnsembleNodeOptions, warn: Warn): EnsembleNode {
  const start = threadStart(options);
  const { id, standalone, audit } = options;
  const local = start.module === null ? options : withoutModuleParts(options);
  const own = applicationOptions(resolveOptions(withDefaults(local, standalone === true)));
  // Reports invalid options of the HTTP ports now instead of on start.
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
  return joinEnsemble(parts, { memory: dataDir === undefined ? null : membershipStore(dataDir), search, create });
}
