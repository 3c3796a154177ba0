import { emitHostWarning } from '../../util/host-warning.ts';

/** The types of Node's async resources that start real I/O, and how a report names them. */
export const REAL_IO: ReadonlyMap<string, string> = new Map(
  Object.entries({
    'file I/O': ['FSREQCALLBACK', 'FSREQPROMISE', 'FSEVENTWRAP', 'STATWATCHER'],
    'DNS lookup': ['GETADDRINFOREQWRAP', 'GETNAMEINFOREQWRAP', 'QUERYWRAP'],
    'network I/O': ['TCPWRAP', 'TCPSERVERWRAP', 'PIPECONNECTWRAP', 'PIPESERVERWRAP', 'UDPWRAP', 'HTTPCLIENTREQUEST'],
    'child process': ['PROCESSWRAP'],
    'worker thread': ['WORKER'],
  }).flatMap(([name, types]) => types.map((type) => [type, name] as const)),
);

/**
 * Whether a resource is a job of `crypto` or `zlib`. The synchronous functions create these too, so only a callback
 * shows that the job ran in the thread pool.
 */
export const isJob = (type: string): boolean => type === 'ZLIB' || /^[A-Z\d]+REQUEST$/.test(type);

/** How many frames of the caller's code a report shows. */
const FRAMES = 4;

/** The stack frames above `below` that are not in Node.js, one per line. */
export function callSite(below: (...args: never[]) => unknown): string {
  const { stackTraceLimit } = Error;
  const error = new Error();
  Error.stackTraceLimit = 50;
  Error.captureStackTrace(error, below);
  Error.stackTraceLimit = stackTraceLimit;
  const frames = (error.stack ?? '').split('\n').slice(1);
  const own = frames.filter((frame) => !/[( ]node:|\(<anonymous>\)/.test(frame));
  return (own.length > 0 ? own : frames).slice(0, FRAMES).join('\n');
}

const warned = new Set<string>();

/** Warns once for each line of code, however many seeds run it. */
export function warnOnce(message: string, site: string): void {
  const key = `${message}${site.split('\n', 1)}`;
  if (warned.has(key)) return;
  warned.add(key);
  emitHostWarning(`${message}\n${site}`);
}
