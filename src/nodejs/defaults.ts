import type { PortableNodeOptions } from '../api/node-options.ts';
import { ZabError } from '../base/model/errors.ts';
import { checkedOptions, type Warn, warnIneffective } from '../client/session/option-rules.ts';
import { memoryStorage } from '../io/storage/memory-storage.ts';
import { soloTransport } from '../io/transport/solo.ts';
import { systemClock, systemRandom } from '../seams/system-clock.ts';
import type { DiscoveredOptions, JoinSettings } from '../server/node/joining/join.ts';
import type { Service } from '../server/node/service.ts';
import { ENSEMBLE_NODE_RULES, warnIfSecretHasNoPort } from '../server/options/tables.ts';
import { pageArchive } from './archive.ts';
import { hashOf } from './digest.ts';
import { withAbsolutePaths } from './disk/absolute-path.ts';
import { hostEnvironment } from './environment.ts';
import { fileStorage } from './file-storage.ts';
import type { FleetOptions } from './fleet-options.ts';
import { adminService, prometheusService, type ServiceContext } from './http/services.ts';
import { nodeSockets as uncheckedSockets } from './net/sockets.ts';
import { needsCertificate, openClientPorts } from './open-ports.ts';
import type { EnsembleNodeOptions } from './options.ts';
import { hostProcessMeter } from './process-meter.ts';
import { QUORUM_TLS, uncheckedTransport } from './tcp-transport.ts';

/* Turns the options of `createEnsembleNode` into those of the portable node, with Node.js implementations. */

/** The options of every form of `createEnsembleNode`. */
export type AnyOptions = Partial<EnsembleNodeOptions & JoinSettings & FleetOptions>;

/**
 * Returns a validated copy of the options of `createEnsembleNode`, with absolute paths. Throws BAD_OPTIONS for a value
 * of the wrong type, and warns about options that are unknown or have no effect.
 */
export function checkedNodeOptions<T extends AnyOptions>(given: T, warn: Warn): T {
  const required = given?.join === undefined ? [] : (['self'] as const);
  const options = checkedOptions<AnyOptions>(given, ENSEMBLE_NODE_RULES, warn, required);
  const { transport, standalone, join, reconfigEnabled } = options;
  const security = [...QUORUM_TLS, 'quorumSasl'] as const;
  if (transport)
    warnIneffective(options, [...security, 'listenHost'], 'with the option transport: pass it to tcpTransport', warn);
  else if (standalone === true)
    warnIneffective(options, security, 'on a standalone server, which has no port for other servers', warn);
  if (options.storage && options.dataDir === undefined)
    warnIneffective(options, ['fileMode'], 'with the option storage: pass it to fileStorage', warn);
  if (options.leaderTimeout && options.election === 'basic' && !reconfigEnabled && join === undefined)
    warn("option leaderTimeout has no effect with election: 'basic'");
  if (join !== undefined && reconfigEnabled === false)
    warn('option reconfigEnabled has no effect with join, which always enables it');
  // The module of a thread can export the port.
  const hasModule = typeof options.thread === 'object' && options.thread.module !== undefined;
  if (options.admin === undefined && !hasModule) warnIfSecretHasNoPort(options, warn);
  // A fleet warns of open ports in any case.
  const open = 'clientSecret' in given && options.discover === undefined ? openClientPorts(options) : [];
  if (open.length > 0)
    warn(
      `option clientSecret is undefined, so anyone who reaches ${open.join(' or ')} can use the tree. Set its variable`,
    );
  return withAbsolutePaths(options, 'dataDir', 'dataLogDir') as T;
}

/** The admin and Prometheus services that the options enable. */
export function servicesOf(options: Partial<EnsembleNodeOptions>): Service[] {
  const { admin, prometheus, dataDir, dataLogDir } = options;
  const archive = dataDir === undefined ? undefined : pageArchive(dataDir, dataLogDir);
  const customSchemes = Object.keys(options.authProviders ?? {});
  const surroundings: ServiceContext = { archive, customSchemes, needsCertificate: () => needsCertificate(options) };
  const services: Service[] = [];
  if (admin !== undefined) services.push(adminService(admin, surroundings));
  if (prometheus !== undefined) services.push(prometheusService(prometheus, surroundings));
  return services;
}

/** Adds the Node.js implementations as defaults to validated options. */
export function withDefaults<T extends Omit<EnsembleNodeOptions, DiscoveredOptions>>(
  options: T,
  isStandalone: boolean,
) {
  const {
    dataDir,
    dataLogDir,
    fileMode,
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
      (isStandalone
        ? soloTransport()
        : uncheckedTransport({ listenHost, quorumTls, sslQuorum, portUnification, quorumSasl })),
    storage: options.storage ?? dataStorage(dataDir, dataLogDir, fileMode),
    clock: options.clock ?? systemClock(),
    random: options.random ?? systemRandom(),
    sockets:
      options.sockets ??
      uncheckedSockets(clientPortUnification ? { listenTls: clientTls, portUnification: true } : {}, {
        reusesChunks: true,
      }),
    secureSockets: clientTls && uncheckedSockets({ listenTls: clientTls }),
    environment: options.environment ?? hostEnvironment,
    processMeter: options.processMeter ?? hostProcessMeter(),
  };
}

/**
 * The options for the application's side of a node that has a `thread.module`. The module can export what these options
 * lack, so only the thread can detect a missing option. The application's side uses none of them.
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

/** Rejects options under which a port would be less secure than they suggest. */
function checkClientTls(options: Partial<EnsembleNodeOptions>): void {
  const { clientTls, clientPort, secureClientPort, clientPortUnification, sockets } = options;
  const bad = (option: string, rule: string): ZabError => new ZabError('BAD_OPTIONS', `option ${option}: ${rule}`);
  if (clientPortUnification && clientPort === undefined) throw bad('clientPortUnification', 'requires clientPort');
  if (clientTls === undefined) {
    if (secureClientPort !== undefined) throw bad('secureClientPort', 'requires clientTls');
    if (clientPortUnification) throw bad('clientPortUnification', 'requires clientTls');
  } else if (secureClientPort === undefined && !clientPortUnification) {
    throw bad('clientTls', 'requires secureClientPort or clientPortUnification');
  }
  if (clientPortUnification && sockets !== undefined)
    throw bad('clientPortUnification', 'has no effect with the option sockets');
}

function dataStorage(
  dataDir: string | undefined,
  dataLogDir = dataDir,
  fileMode?: number,
): PortableNodeOptions['storage'] {
  for (const [name, directory] of Object.entries({ dataDir, dataLogDir })) {
    if (typeof directory !== 'string' || directory === '') {
      throw new ZabError('BAD_OPTIONS', `option ${name}: must be the path of a directory, unless storage is given`);
    }
  }
  return fileStorage({ dataDir: dataDir as string, dataLogDir, fileMode });
}
