import { connect } from '../../../../src/index.ts';
import { modeOf } from '../apache.ts';
import { apacheThree, type RunningEnsemble } from './servers.ts';

const WAKE_MS = 200;

/**
 * Three of Apache's servers as the matrix's reference, arranged so that two races of 3.8.0 do not change their answers.
 * Our servers get no such help.
 *
 * - The leader is the last server. The script counts on `sync` at servers 0 and 1, which only followers honour
 * (../catch-up.ts).
 * - Each server gets a steady trickle of reads, which use no zxids. Its commit thread can miss a commit and sleep until
 * the next request (ZOOKEEPER-4537). The C client sends no ping while it waits for a reply, so it would time out.
 */
export async function apacheReference(dir: string): Promise<RunningEnsemble> {
  const ensemble = await apacheThree(dir);
  const leads = (await Promise.all(ensemble.servers.map(modeOf))).map((mode) => mode === 'leader');
  const servers = [...ensemble.servers.filter((_, k) => !leads[k]), ...ensemble.servers.filter((_, k) => leads[k])];
  const ports = servers.map((server) => server.clientPort);
  const readers = await Promise.all(ports.map((port) => connect(`127.0.0.1:${port}`)));
  const timer = setInterval(() => {
    for (const reader of readers) reader.exists('/').catch(() => {});
  }, WAKE_MS);
  const stop = async (): Promise<void> => {
    clearInterval(timer);
    await Promise.allSettled(readers.map((reader) => reader.close()));
    await ensemble.stop();
  };
  return { name: ensemble.name, servers, ports, stop };
}
