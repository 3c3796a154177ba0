import type { RunningChild } from '../../../support/children.ts';

/* Command lines of ZooKeeper's clients that are told what to do. */

const LIMIT_MS = 120_000;

const literally = (text: string): RegExp => new RegExp(text.replace(/\W/g, '\\$&'));

/**
 * A shell that has been given its commands, told to quit when `last` has been printed, and what it has printed on both
 * outputs. With `first` it gets the commands when it has printed that.
 */
export async function play(
  shell: RunningChild,
  commands: readonly string[],
  last: string,
  first?: string,
): Promise<string[]> {
  const printed = (text: string) =>
    Promise.any([shell.says(literally(text), 'stdout', LIMIT_MS), shell.says(literally(text), 'stderr', LIMIT_MS)]);
  if (first !== undefined) await printed(first);
  shell.process.stdin?.write(commands.map((command) => `${command}\n`).join(''));
  await printed(last);
  shell.process.stdin?.end('quit\n');
  const { stdout, stderr } = await shell.ended(LIMIT_MS);
  return [stdout, stderr];
}

const EVENT = /^WatchedEvent .*$/gm;

/**
 * zkCli's thread for events prints beside the one for answers, so only each by itself has an order; and the last event,
 * that the client is closed, may not come to be printed.
 */
export function eventsApart(text: string): string {
  const events = (text.match(EVENT) ?? []).filter((event) => !event.includes('state:Closed'));
  return [text.replaceAll(EVENT, '').replaceAll(/^(?:WATCHER::)?\n/gm, ''), ...events].join('\n');
}

const OF_MAIN_THREAD = /(?:Creating \[\S+\] node \(mode: \d+\)|Error -\d+ for \S+)\n/g;

/** cli_mt's main thread prints beside the one for completions, so only each by itself has an order. */
const mainThreadApart = (text: string): string =>
  [text.replaceAll(OF_MAIN_THREAD, ''), ...(text.match(OF_MAIN_THREAD) ?? [])].join('');

/** Without times, session ids and ports, zxids told from the first, and lists of children in order. */
export function comparable(text: string): string[] {
  let base: bigint | undefined;
  const zxid = (_: string, label: string, hex: string): string => {
    const value = BigInt(`0x${hex}`);
    base ??= value;
    return `${label}${value === 0n ? 'none' : value - base}`;
  };
  return (
    eventsApart(mainThreadApart(text))
      // What the C client says when it was kept waiting for a processor.
      .replaceAll(/^.*Exceeded deadline by \d+ms\n/gm, '')
      .replaceAll(/([cmp]Zxid = )0x([0-9a-f]+)/g, zxid)
      .replaceAll(/([cm]zxid=)([0-9a-f]+)/g, zxid)
      .replaceAll(/time ?=.*$/gm, 'time')
      .replaceAll(/(ephemeralOwner =|session id:) (0x)?[1-9a-f][0-9a-f]*/g, '$1 a session')
      .replaceAll(/127\.0\.0\.1:\d+/g, 'host')
      // Children and identities.
      .replaceAll(
        /(?:^\t[^=\n]+\n)+|(?:^(?:digest|ip): .*\n)+/gm,
        (names) => `${names.split('\n').slice(0, -1).sort().join('\n')}\n`,
      )
      .split('\n')
  );
}
