import { keepMembers, type Logger, type Long, type ServerSpec } from '../index.ts';
import { type ConfiguredServer, describeClientPorts, describeServer } from './configured-server.ts';

/** How long the process can take to exit after its node has stopped, in ms. */
const EXIT_TIMEOUT = 2000;

/** Runs the server until a signal stops it or it fails. */
export async function serve(server: ConfiguredServer, version: string): Promise<void> {
  const { node, options, log } = server;
  let stopping = false;
  const stop = (signal: NodeJS.Signals): void => {
    if (stopping) return;
    log('info', `stopping: ${signal}`);
    stopping = true;
    node.stop();
  };
  // A parent such as npm passes a signal on, so it can arrive twice. The handlers stay until the process ends.
  process.on('SIGTERM', stop).on('SIGINT', stop);
  node.on('role', (role) => role !== 'stopped' && log('info', role.toUpperCase()));
  node.on('serving', (serving) => {
    if (!serving) return log(stopping ? 'info' : 'warn', 'not serving');
    const leader = node.leaderId === node.id ? '' : ` server ${node.leaderId}`;
    log('info', `serving: ${node.role}${leader}, epoch ${node.epoch}, ${describeClientPorts(options)}`);
  });
  let saved = Promise.resolve();
  node.on('config', (configVersion, servers) => {
    saved = saved.then(() => saveMembers(server, configVersion, servers));
  });
  const runtime = `Node.js ${process.version}, process ${process.pid}`;
  log('info', `zab-ensemble ${version} on ${runtime}: ${describeServer(options)}`);
  try {
    await node.start();
    await node.closed;
  } catch (error) {
    // A start that a signal interrupts is not a failure.
    if (!stopping) throw error;
    await node.closed;
  } finally {
    node.closed.catch(() => {}).then(() => setTimeout(terminate, EXIT_TIMEOUT, log).unref());
  }
  log('info', 'stopped');
}

/** Saves the membership after a reconfiguration, so that the next start reads it. */
async function saveMembers(
  { command, node: { id }, log }: ConfiguredServer,
  version: Long,
  servers: readonly ServerSpec[],
): Promise<void> {
  if (!servers.some((server) => server.id === id))
    return log('warn', 'this server is no longer a member of the ensemble: it follows without voting until stopped');
  try {
    const file = await keepMembers(command.file, version, servers, id);
    if (file !== undefined) log('info', `the new members of the ensemble are saved in ${file}`);
  } catch (error) {
    log('error', 'could not save the membership in the configuration file: it is stored only in dataDir', { error });
  }
}

/** Kills a process that has a thread stuck in a system call. `process.exit` would wait for that thread. */
function terminate(log: Logger): void {
  log('error', 'a system call has not returned, probably on a hung disk: killing the process');
  process.kill(process.pid, 'SIGKILL');
  // The first process of a container cannot kill itself.
  process.abort();
}
