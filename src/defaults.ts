import { getEnvironmentData, setEnvironmentData } from 'node:worker_threads';
import { adminService, prometheusService, type Surroundings } from './admin/node-admin.ts';
import type { PageArchive } from './admin/page-archive.ts';
import { history } from './archive/changes.ts';
import type { ArchiveOptions as PortableArchiveOptions } from './archive/data-files.ts';
import { openAt } from './archive/past-tree.ts';
import { beginningOf } from './archive/span.ts';
import { withAbsolutePaths } from './config/node-absolute-path.ts';
import { hashOf } from './config/node-digest.ts';
import { nodeEnvironment } from './config/node-environment.ts';
import { nodeProcessMeter } from './config/node-process-meter.ts';
import { ZabError } from './model/errors.ts';
import type { JoinPlace, LearntOptions } from './node/join.ts';
import { ENSEMBLE_NODE_RULES, FILE_STORAGE_RULES, NODE_SOCKETS_RULES, TCP_TRANSPORT_RULES } from './node/option-tables.ts';
import type { Service } from './node/service.ts';
import { systemClock, systemRandom } from './node/system-clock.ts';
import type { AdminOptions, PrometheusOptions } from './seams/http.ts';
import type { QuorumSecurity } from './seams/quorum-security.ts';
import type { Sockets } from './seams/sockets.ts';
import type { Storage } from './seams/storage.ts';
import type { ClientSecurity } from './seams/tls.ts';
import type { Transport } from './seams/transport.ts';
import type { PortableNodeOptions } from './session/api.ts';
import { checkedOptions, type Warn, warnerOf, warnIneffective } from './session/option-rules.ts';
import { type FileStorageOptions as PortableFileOptions, fileStorage as portableFileStorage } from './storage/file-storage.ts';
import { memoryStorage } from './storage/memory-storage.ts';
import { nodeFileSystem, threadedFileSystem } from './storage/node-file-system.ts';
import { nodeGunzip } from './storage/node-gunzip.ts';
import type { ThreadOptions } from './thread/sendable-options.ts';
import { quorumSockets } from './transport/node-quorum-tls.ts';
import { type NodeSocketsOptions, nodeSockets as uncheckedSockets } from './transport/node-sockets.ts';
import { quorumLogins } from './transport/quorum-login.ts';
import { soloTransport } from './transport/solo.ts';
import { type TcpTransportOptions as PortableTcpOptions, tcpTransport as portableTcpTransport } from './transport/tcp.ts';

/* What a replica gets from Node, where `createNode` leaves the choice to its caller. */

/**
 * Options of `createEnsembleNode`: those of {@link PortableNodeOptions}, with defaults for
 * transport, storage, clock and random numbers.
 */
export interface EnsembleNodeOptions
  extends Omit<PortableNodeOptions, 'transport' | 'storage' | 'clock' | 'random' | 'sockets' | 'secureSockets' | 'digestAlg'>,
    QuorumSecurity,
    ClientSecurity {
  /**
   * Folder of the transaction log, the snapshots and the epochs: a ZooKeeper data directory.
   * Required unless `storage` is given. A relative path is resolved when the node is created.
   */
  readonly dataDir?: string;
  /**
   * Another folder for the transaction log, best on a device of its own.
   *
   * @default `dataDir`
   */
  readonly dataLogDir?: string;
  /**
   * Address to listen on for other servers: `::` for all, `0.0.0.0` for all of IPv4.
   *
   * @default the host of this server in `servers`
   */
  readonly listenHost?: string;
  /**
   * With another one `listenHost` and the options for TLS and SASL between servers have no effect,
   * and cause a warning.
   *
   * @default `tcpTransport`; for a standalone server one that opens no port
   */
  readonly transport?: PortableNodeOptions['transport'];
  /** @default `fileStorage({ dataDir, dataLogDir })` */
  readonly storage?: PortableNodeOptions['storage'];
  /** @default `systemClock()` */
  readonly clock?: PortableNodeOptions['clock'];
  /** @default `systemRandom()` */
  readonly random?: PortableNodeOptions['random'];
  /** Network sockets for the client port. @default `nodeSockets()` */
  readonly sockets?: PortableNodeOptions['sockets'];
  /**
   * Runs the replica in a thread of its own: its protocol, disk and ports go on while the application
   * blocks its event loop. See docs/guides/threads.md. @default false
   */
  readonly thread?: boolean | ThreadOptions;
  /** The hash for ids of scheme `digest`, by its name in Java, such as `SHA-256`. Every server needs the same one. @default 'SHA1' */
  readonly digestAlg?: string | PortableNodeOptions['digestAlg'];
  /** Opens a port for administrators. @default none */
  readonly admin?: AdminOptions;
  /** Opens a port for Prometheus. @default none */
  readonly prometheus?: PrometheusOptions;
}

const QUORUM_TLS = ['quorumTls', 'sslQuorum', 'portUnification'] as const;

/**
 * A checked copy of the options of `createEnsembleNode`, with absolute paths. Throws BAD_OPTIONS for a
 * value of a wrong type, and warns of options that are unknown or have no effect.
 */
export function checkedNodeOptions<T extends Partial<EnsembleNodeOptions & JoinPlace>>(given: T, warn: Warn): T {
  const required = given?.join === undefined ? [] : (['self'] as const);
  const options = checkedOptions<Partial<EnsembleNodeOptions & JoinPlace>>(given, ENSEMBLE_NODE_RULES, warn, required);
  const { transport, standalone, join, reconfigEnabled } = options;
  const security = [...QUORUM_TLS, 'quorumSasl'] as const;
  if (transport) warnIneffective(options, [...security, 'listenHost'], 'with the option transport: pass it to tcpTransport', warn);
  else if (standalone === true) warnIneffective(options, security, 'on a standalone server, which has no port for other servers', warn);
  if (options.leaderTimeout && options.election === 'basic' && !reconfigEnabled && join === undefined)
    warn("option leaderTimeout has no effect with election: 'basic'");
  if (join !== undefined && reconfigEnabled === false) warn('option reconfigEnabled has no effect with join, which switches it on');
  return withAbsolutePaths(options, 'dataDir', 'dataLogDir') as T;
}

/** The ports for administrators and for Prometheus, as far as they are wanted. */
export function servicesOf(options: Partial<EnsembleNodeOptions>): Service[] {
  const { admin, prometheus, dataDir, dataLogDir } = options;
  const archive = dataDir === undefined ? undefined : pageArchive(dataDir, dataLogDir);
  const surroundings: Surroundings = { archive, needsCertificate: () => needsCertificate(options) };
  const services: Service[] = [];
  if (admin !== undefined) services.push(adminService(admin, surroundings));
  if (prometheus !== undefined) services.push(prometheusService(prometheus, surroundings));
  return services;
}

/** Whether the only client port is one that requires a client certificate. */
function needsCertificate({ clientPort, clientTls }: Partial<EnsembleNodeOptions>): boolean {
  if (clientPort !== undefined || clientTls === undefined) return false;
  try {
    return ((typeof clientTls === 'function' ? clientTls() : clientTls).clientAuth ?? 'need') === 'need';
  } catch {
    // The certificates are being replaced.
    return true;
  }
}

/** Fills in the parts that Node has, for options that were checked. */
export function withDefaults<T extends Omit<EnsembleNodeOptions, LearntOptions>>(options: T, isStandalone: boolean) {
  const {
    dataDir,
    dataLogDir,
    listenHost,
    quorumTls,
    sslQuorum,
    portUnification,
    quorumSasl,
    clientTls,
    digestAlg,
    clientPortUnification = false,
    admin: _admin,
    prometheus: _prometheus,
    thread: _thread,
    ...rest
  } = options;
  checkClientTls(options);
  return {
    ...rest,
    digestAlg: hashOf(digestAlg),
    transport:
      options.transport ??
      (isStandalone ? soloTransport() : uncheckedTransport({ listenHost, quorumTls, sslQuorum, portUnification, quorumSasl })),
    storage: options.storage ?? dataStorage(dataDir, dataLogDir),
    clock: options.clock ?? systemClock(),
    random: options.random ?? systemRandom(),
    sockets: options.sockets ?? uncheckedSockets(clientPortUnification ? { listenTls: clientTls, portUnification: true } : {}),
    secureSockets: clientTls && uncheckedSockets({ listenTls: clientTls }),
    environment: options.environment ?? nodeEnvironment,
    processMeter: options.processMeter ?? nodeProcessMeter(),
  };
}

/**
 * The options for the application's side of a node whose thread has a module. The module may export
 * what these options lack, so only the thread can tell whether it is missing. This side uses none of it.
 */
export function withoutModuleParts<T extends Partial<EnsembleNodeOptions>>(options: T): T {
  const { storage, dataDir, quorumTls, clientTls } = options;
  return {
    ...options,
    ...(storage === undefined && dataDir === undefined && { storage: memoryStorage(), selfRepair: undefined }),
    ...(quorumTls === undefined && { sslQuorum: undefined, portUnification: undefined }),
    ...(clientTls === undefined && { secureClientPort: undefined, clientPortUnification: undefined }),
  };
}

/** A port must not be plainer than its options look. */
function checkClientTls(options: Partial<EnsembleNodeOptions>): void {
  const { clientTls, clientPort, secureClientPort, clientPortUnification, sockets } = options;
  const bad = (option: string, rule: string): ZabError => new ZabError('BAD_OPTIONS', `option ${option}: ${rule}`);
  if (clientPortUnification && clientPort === undefined) throw bad('clientPortUnification', 'needs clientPort');
  if (clientTls === undefined) {
    if (secureClientPort !== undefined) throw bad('secureClientPort', 'needs clientTls');
    if (clientPortUnification) throw bad('clientPortUnification', 'needs clientTls');
  } else if (secureClientPort === undefined && !clientPortUnification) {
    throw bad('clientTls', 'needs secureClientPort or clientPortUnification');
  }
  if (clientPortUnification && sockets !== undefined) throw bad('clientPortUnification', 'has no effect on your own sockets');
}

/** What the archive needs of the host. */
export type HostParts = 'fs' | 'gunzip' | 'clock';
export const hostParts = (): Pick<PortableArchiveOptions, HostParts> => ({
  fs: nodeFileSystem(),
  gunzip: nodeGunzip,
  clock: systemClock(),
});

/** The past of a server, from its own files. */
const pageArchive = (dataDir: string, dataLogDir: string | undefined): PageArchive => ({
  openAt: (moment) => openAt(dataDir, moment, { dataLogDir, ...hostParts() }),
  history: (path, { onFirstAcl, ...query }) => history(dataDir, path, { dataLogDir, ...query, ...hostParts() }, onFirstAcl),
  beginning: () => beginningOf(dataDir, { dataLogDir, ...hostParts() }),
});

function dataStorage(dataDir: string | undefined, dataLogDir = dataDir): PortableNodeOptions['storage'] {
  for (const [name, folder] of Object.entries({ dataDir, dataLogDir })) {
    if (typeof folder !== 'string' || folder === '') {
      throw new ZabError('BAD_OPTIONS', `option ${name}: must be the path of a folder, unless storage is given`);
    }
  }
  return fileStorage({ dataDir: dataDir as string, dataLogDir });
}

/** Options of {@link fileStorage}. */
export interface FileStorageOptions extends Omit<PortableFileOptions, 'fs' | 'gunzip'> {
  /**
   * The file system to use.
   *
   * @default nodeFileSystem()
   */
  readonly fs?: PortableFileOptions['fs'];
}

/**
 * Storage in a ZooKeeper data directory, which Apache ZooKeeper can open too. Only one server at a
 * time may have it open.
 */
export function fileStorage(options: FileStorageOptions): Storage {
  const { fs, ...rest } = checkedOptions(options, FILE_STORAGE_RULES, warnerOf(), ['dataDir']);
  if (fs !== undefined) return portableFileStorage({ ...rest, fs, gunzip: nodeGunzip });
  const real = getEnvironmentData(REPLICA_THREAD) === true ? threadedFileSystem() : nodeFileSystem();
  return portableFileStorage({ ...withAbsolutePaths(rest, 'dataDir', 'dataLogDir'), fs: real, gunzip: nodeGunzip });
}

const REPLICA_THREAD = 'zab-ensemble.replica-thread';

/** Gives I/O threads of its own to each {@link fileStorage} of this thread, also to one that `thread.module` exports. */
export const markReplicaThread = (): void => setEnvironmentData(REPLICA_THREAD, true);

/** Options of {@link tcpTransport}. */
export interface TcpTransportOptions extends Pick<PortableTcpOptions, 'listenHost'>, Pick<NodeSocketsOptions, 'lookup'>, QuorumSecurity {
  /**
   * Network sockets to use. `lookup` and the options for TLS have no effect then, and cause a warning.
   *
   * @default `nodeSockets({ lookup })`
   */
  readonly sockets?: Sockets;
}

/**
 * A transport over TCP in ZooKeeper's formats: it can talk to Apache ZooKeeper servers.
 *
 * If another server's name can't be resolved, the attempt to connect fails. If this server's own
 * name can't be resolved yet, or a port is in use, it is tried again up to `electionPortBindRetry`
 * times.
 */
export function tcpTransport(options: TcpTransportOptions = {}): Transport {
  const warn = warnerOf();
  const checked = checkedOptions(options, TCP_TRANSPORT_RULES, warn);
  if (checked.sockets) warnIneffective(checked, [...QUORUM_TLS, 'lookup'], 'with the option sockets', warn);
  return uncheckedTransport(checked);
}

function uncheckedTransport(options: TcpTransportOptions): Transport {
  const { listenHost, sockets, lookup, quorumSasl } = options;
  const logins = quorumSasl === undefined ? null : quorumLogins(quorumSasl, systemRandom());
  return portableTcpTransport({ listenHost, logins, ...(sockets === undefined ? quorumSockets(options, { lookup }) : { sockets }) });
}

/**
 * TCP connections of Node, with TLS or without. Throws BAD_OPTIONS for options that cannot be used.
 */
export function nodeSockets(options: NodeSocketsOptions = {}): Sockets {
  const warn = warnerOf();
  const checked = checkedOptions(options, NODE_SOCKETS_RULES, warn);
  if (checked.listenTls === undefined) warnIneffective(checked, ['portUnification'], 'without listenTls', warn);
  return uncheckedSockets(checked);
}
