import { join } from 'node:path';
import { expect } from 'vitest';
import { runChild } from '../../support/children.ts';
import { eventually } from '../../support/waiting.ts';
import { mayStandAlone } from './digests.ts';
import type { DumpedZnode } from './ledger.ts';

/* The trees of servers of any kind, read over their client ports. */

interface Server {
  readonly id: number;
  readonly kind: 'apache' | 'ours';
  readonly clientPort: number;
  log(): string;
}

/** Runs a script of this folder; gives what it prints. */
export async function python(script: string, ...args: string[]): Promise<string> {
  const { stdout } = await runChild('/usr/bin/python3', [join(import.meta.dirname, script), ...args]);
  return stdout;
}

/** A server's tree by path, as its client interface gives it: every znode as one comparable text. */
export async function dump(
  { clientPort }: Pick<Server, 'clientPort'>,
  credential: string,
): Promise<Map<string, string>> {
  const stdout = await python('dump.py', String(clientPort), credential);
  return new Map(stdout.split('\n').flatMap((line) => (line === '' ? [] : [comparable(line)])));
}

function comparable(line: string): [path: string, text: string] {
  const [path, data, stat, acl] = JSON.parse(line) as [
    string,
    string | null,
    Record<string, string>,
    DumpedZnode['acl'],
  ];
  // Every server writes its configuration into its own tree when it starts: when, is its own affair.
  const mtime = path === '/zookeeper/config' ? '-' : stat.mtime;
  return [
    path,
    JSON.stringify({
      path,
      data: data === null ? null : Buffer.from(data, 'base64').toString(),
      stat: { ...stat, mtime },
      acl,
    }),
  ];
}

/** Paths that only one tree has, or that are not alike. */
function different(a: ReadonlyMap<string, string>, b: ReadonlyMap<string, string>): string[] {
  return [...new Set([...a.keys(), ...b.keys()])].filter((path) => a.get(path) !== b.get(path));
}

/**
 * Waits until the trees of `servers` are equal, and gives it by path; when they don't become equal, fails with what
 * differs, if it is no known fault of Apache's. `credential` (user:password) is of somebody who may read all.
 */
export async function equalTrees(servers: readonly Server[], credential: string): Promise<Map<string, DumpedZnode>> {
  let trees: Map<string, string>[] = [];
  let refused: unknown;
  const dumpAll = async (): Promise<boolean> => {
    try {
      trees = await Promise.all(servers.map((server) => dump(server, credential)));
    } catch (error) {
      // Somebody is looking for a leader again: that goes by.
      refused = error;
      return false;
    }
    return trees.every((tree) => different(tree, trees[0]).length === 0);
  };
  await eventually('equal trees', dumpAll, { timeout: 30_000 }).catch(() => {});
  if (trees.length === 0)
    throw new Error('there was never a server that all of it could be read from', { cause: refused });
  const sound = servers.filter((server) => !mayStandAlone(server));
  // With fewer than two there would be nothing to compare.
  const compared = sound.length < 2 ? servers : sound;
  const right = servers.indexOf(compared[0]);
  for (const [i, tree] of trees.entries()) {
    if (!compared.includes(servers[i])) continue;
    const paths = different(tree, trees[right]);
    const some = (of: ReadonlyMap<string, string>) => paths.slice(0, 5).map((path) => [path, of.get(path)]);
    const beside = `server ${servers[i].id} (${servers[i].kind}) beside ${servers[right].id} (${servers[right].kind})`;
    expect(some(tree), `${beside}: ${paths.length} differ`).toEqual(some(trees[right]));
  }
  return new Map([...trees[right]].map(([path, text]) => [path, JSON.parse(text) as DumpedZnode]));
}
