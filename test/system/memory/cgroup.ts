import { existsSync, mkdirSync, readFileSync, rmdirSync, writeFileSync } from 'node:fs';
import { dirname, join } from 'node:path';

const memberships = readFileSync('/proc/self/cgroup', 'utf8');
const ownV1 = /^\d+:memory:(.*)$/m.exec(memberships)?.[1];
/** With cgroups v2, a group that has processes cannot limit its children, so the new groups are its siblings. */
const KERNEL =
  ownV1 === undefined
    ? {
        parent: join('/sys/fs/cgroup', dirname(/^0::(.*)$/m.exec(memberships)?.[1] ?? '/')),
        limit: 'memory.max',
        swap: 'memory.swap.max',
        anonymous: /^anon (\d+)$/m,
      }
    : {
        parent: join('/sys/fs/cgroup/memory', ownV1),
        limit: 'memory.limit_in_bytes',
        swap: 'memory.swappiness',
        anonymous: /^total_rss (\d+)$/m,
      };

/** A memory limit without swap, as a container has it. It needs Linux and root. */
export class Cgroup {
  readonly #directory: string;
  readonly #leaf: string;

  /** With `isParent`, the process is in a child of the limited group, where V8 does not see the limit. */
  constructor(name: string, bytes: number, isParent: boolean) {
    this.#directory = join(KERNEL.parent, `zab-${process.pid}-${name}`);
    this.#leaf = join(this.#directory, isParent ? 'child' : '');
    mkdirSync(this.#leaf, { recursive: true });
    writeFileSync(join(this.#directory, KERNEL.limit), `${bytes}`);
    if (existsSync(join(this.#directory, KERNEL.swap))) writeFileSync(join(this.#directory, KERNEL.swap), '0');
  }

  /** The bytes that the kernel cannot reclaim. The page cache fills the rest of any limit. */
  get used(): number {
    return Number(KERNEL.anonymous.exec(readFileSync(join(this.#directory, 'memory.stat'), 'utf8'))?.[1]);
  }

  /** The command that runs `command` in this group from its first instruction, with the same pid. */
  enclose(command: readonly string[]): string[] {
    return ['sh', '-c', 'echo $$ >"$0" && exec "$@"', join(this.#leaf, 'cgroup.procs'), ...command];
  }

  remove(): void {
    for (const directory of new Set([this.#leaf, this.#directory])) rmdirSync(directory);
  }
}
