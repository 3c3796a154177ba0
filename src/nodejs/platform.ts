import { isAbsolute } from 'node:path';
import { pathToFileURL } from 'node:url';
import { soloTransport } from '../io/transport/solo.ts';
import { systemClock, systemRandom } from '../seams/system-clock.ts';
import type { Platform, Seams } from '../server/options/plan.ts';
import type { AnyOptions } from '../server/options/ways-to-start.ts';
import { hashOf } from './digest.ts';
import { withAbsolutePaths } from './disk/absolute-path.ts';
import { hostEnvironment } from './environment.ts';
import { defaultStorage } from './file-storage.ts';
import { hostMemory } from './host-memory.ts';
import { nodeSockets } from './net/sockets.ts';
import { hostProcessMeter } from './process-meter.ts';
import { uncheckedTransport } from './tcp-transport.ts';

/** What Node.js contributes to the plan of a node (server/options/plan.ts). */
export const NODE_JS: Platform = {
  withAbsolutePaths: (options) => withAbsolutePaths(options, 'dataDir', 'dataLogDir'),
  urlOf(address) {
    if (isAbsolute(address)) return pathToFileURL(address).href;
    return URL.canParse(address) ? address : undefined;
  },
  seamsOf,
  memory: hostMemory,
};

/**
 * The default seams are TCP, the files in `dataDir` and the system clock. A standalone server gets a transport without
 * ports. A fleet's `secret` reaches the transport when that is opened (server/replica/transport-manager.ts).
 */
function seamsOf(options: AnyOptions): Seams {
  const { dataDir, dataLogDir = dataDir, fileMode, standalone, clientTls, clientPortUnification } = options;
  const { listenHost, quorumTls, sslQuorum, portUnification, quorumSasl } = options;
  const tcp = { listenHost, quorumTls, sslQuorum, portUnification, quorumSasl };
  const clientPort = clientPortUnification ? { listenTls: clientTls, portUnification: true } : {};
  return {
    digestAlg: hashOf(options.digestAlg),
    transport: options.transport ?? (standalone === true ? soloTransport() : uncheckedTransport(tcp)),
    storage: options.storage ?? defaultStorage({ dataDir: dataDir as string, dataLogDir, fileMode }),
    clock: options.clock ?? systemClock(),
    random: options.random ?? systemRandom(),
    sockets: options.sockets ?? nodeSockets(clientPort, { reusesChunks: true }),
    secureSockets: clientTls && nodeSockets({ listenTls: clientTls }),
    environment: options.environment ?? hostEnvironment,
    processMeter: options.processMeter ?? hostProcessMeter(),
  };
}
