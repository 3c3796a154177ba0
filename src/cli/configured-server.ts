import {
  configFromZooCfg,
  createEnsembleNode,
  type EnsembleNode,
  type EnsembleNodeOptions,
  type Logger,
  ZabError,
} from '../index.ts';
import { readZooCfgOrDirectory } from '../nodejs/zoo-cfg/zoo-cfg-file.ts';
import type { ServerCommand } from './server-command.ts';
import { auditFileLog } from './server-log.ts';

/** An error in the configuration file or in what it refers to. It is reported without a stack. */
export class ConfigurationError extends Error {}

/** The server that a configuration file describes. Its node is not started. */
export interface ConfiguredServer {
  readonly command: ServerCommand;
  readonly options: EnsembleNodeOptions;
  readonly node: EnsembleNode;
  readonly log: Logger;
}

/** Reads the configuration file and logs its warnings. Rejects with a {@link ConfigurationError}. */
export async function configureServer(command: ServerCommand, log: Logger): Promise<ConfiguredServer> {
  const { file } = command;
  const read = command.members === undefined ? configFromZooCfg : readZooCfgOrDirectory;
  const { options, warnings } = await read(file).catch((error: unknown) => {
    // Keep the message of a ZabError, which already names the file.
    throw error instanceof ZabError ? new ConfigurationError(error.message) : error;
  });
  try {
    if (command.isStrict && warnings.length > 0)
      throw new ConfigurationError(warnings.map((text) => `${file}: ${text}`).join('\n'));
    for (const warning of warnings) log('warn', `${file}: ${warning}`);
    const auditFile = command.check || command.members !== undefined ? undefined : command.auditFile;
    const audit =
      auditFile === undefined ? options.audit : auditFileLog(auditFile, command.isJson, log, options.fileMode);
    return { command, options, node: createEnsembleNode({ ...options, logger: log, audit }), log };
  } catch (error) {
    throw error instanceof ZabError ? new ConfigurationError(`${file}: ${error.message}`) : error;
  }
}

export function describeServer(options: EnsembleNodeOptions): string {
  const { id, servers, standalone, dataDir } = options;
  const ensemble = standalone ? 'standalone' : `one of ${servers.length}`;
  return `server ${id}, ${ensemble}, data in ${dataDir}, ${describeClientPorts(options)}`;
}

export function describeClientPorts(options: EnsembleNodeOptions): string {
  const { clientPort, clientHost, clientPortUnification, secureClientPort, secureClientHost } = options;
  const ports = [
    clientPort &&
      `clients ${clientPortUnification ? 'with or without TLS ' : ''}on ${formatPort(clientPort, clientHost)}`,
    secureClientPort && `clients over TLS on ${formatPort(secureClientPort, secureClientHost)}`,
  ];
  return ports.filter(Boolean).join(', ') || 'no client port';
}

/** An asterisk stands for all addresses, as in `ss` and `netstat`. */
function formatPort(port: number, host = '::'): string {
  if (host === '::') return `*:${port}`;
  return `${host.includes(':') ? `[${host}]` : host}:${port}`;
}
