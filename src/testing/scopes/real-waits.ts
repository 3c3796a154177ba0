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

/** Whether a resource is a job of `crypto` or `zlib`. The synchronous functions create these too. */
export const isJob = (type: string): boolean => type === 'ZLIB' || /^[A-Z\d]+REQUEST$/.test(type);

/** Whether a job that has been started has a callback, and therefore runs in the thread pool. */
export const hasCallback = ({ ondone, cb }: { ondone?: unknown; cb?: unknown }): boolean =>
  typeof (ondone ?? cb) === 'function';

/** How many frames of the caller's code a report shows. */
const FRAMES = 4;

/** The stack frames above `below`, one per line, without those of Node.js and of the simulator's proxies. */
export function callSite(below: (...args: never[]) => unknown): string {
  const { stackTraceLimit } = Error;
  const error = new Error();
  Error.stackTraceLimit = 50;
  Error.captureStackTrace(error, below);
  Error.stackTraceLimit = stackTraceLimit;
  const frames = (error.stack ?? '').split('\n').slice(1);
  const caller = frames.findIndex((frame) => frame.includes('interceptedCall')) + 1;
  const own = frames.slice(caller).filter((frame) => !/[( ]node:|\(<anonymous>\)/.test(frame));
  return (own.length > 0 ? own : frames).slice(0, FRAMES).join('\n');
}
