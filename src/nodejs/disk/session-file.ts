import { readFileSync, rmSync, statSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import type Long from 'long';
import { parseZxidHex, zxidHex } from '../../base/model/zxid.ts';
import { SESSION_FILE } from '../../io/storage/layout.ts';
import type { SessionRecord } from '../../server/node/sessions/abandoned.ts';
import { PRIVATE_FILE } from './file-modes.ts';
import { ownBoot } from './process-lock.ts';

/**
 * The record in a data directory. Its first line names the boot and the directory's inode, because the lock of a copy
 * proves nothing about the process that has the original. For that reason it need not survive a power loss either.
 *
 * The calls are synchronous, because an id must be gone before the application can save its session.
 */
export function sessionFile(dataDir: string, fileMode = PRIVATE_FILE): SessionRecord {
  const path = join(dataDir, SESSION_FILE);
  const place = (): string => {
    const { dev, ino } = statSync(dataDir, { bigint: true });
    return `${ownBoot()} ${dev} ${ino}`;
  };
  return {
    read(): Long[] {
      try {
        // What follows the last line break is empty, or incomplete.
        const [written, ...ids] = readFileSync(path, 'latin1').split('\n').slice(0, -1);
        return written === place() ? ids.flatMap((id) => parseZxidHex(id) ?? []) : [];
      } catch {
        return [];
      }
    },
    write(ids): void {
      try {
        // Unlike a write, this succeeds on a full disk and without a free descriptor.
        rmSync(path, { force: true });
        if (ids.length > 0) writeFileSync(path, `${[place(), ...ids.map(zxidHex)].join('\n')}\n`, { mode: fileMode });
      } catch {
        // The storage reports a disk that fails.
      }
    },
  };
}
