import { existsSync, readFileSync } from 'node:fs';

/*
 * Who held what: the file to which every holder appends `begin NAME` when it has the lock, or leads, and `end NAME`
 * before it lets go.
 */

/**
 * Names of those who held, in the order in which they let go. Throws if more than `limit` held at a
 * time: the order of the lines is the order in which they were written.
 */
export function holdersIn(file: string, limit = 1): string[] {
  const ended: string[] = [];
  const holding = new Set<string>();
  const lines = existsSync(file) ? readFileSync(file, 'utf8').split('\n').slice(0, -1) : [];
  for (const [n, line] of lines.entries()) {
    const [what, name] = line.split(' ');
    const holders = [...holding].join(' and ') || 'no client';
    if (what === 'begin' && holding.size === limit)
      throw new Error(`line ${n + 1}: ${name} holds while ${holders} does`);
    if (what === 'end' && !holding.has(name)) throw new Error(`line ${n + 1}: ${name} ends and ${holders} holds`);
    if (what === 'begin') holding.add(name);
    else {
      holding.delete(name);
      ended.push(name);
    }
  }
  return ended;
}
