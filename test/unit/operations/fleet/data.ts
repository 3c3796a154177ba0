import { makeZxid, ZXID_NONE } from '../../../../src/base/model/zxid.ts';
import type { BackupStore } from '../../../../src/index.ts';
import { checksumOf } from '../../../../src/io/storage/checksums.ts';
import { backupName } from '../../../../src/operations/archive/store/backup-names.ts';
import { epochAfterBackup } from '../../../../src/server/replica/restored-state.ts';
import type { Launch } from '../../../../src/testing/fleet/instance.ts';
import { Violation } from '../../../../src/testing/probes/probe.ts';
import type { Simulator } from '../../../../src/testing/simulator.ts';
import { LogEntry } from '../../../../src/zab/entry.ts';
import { epochFiles, Past, type PastFile, prepareDisk } from '../../../simulation/scenarios/past.ts';

/* Data from which a simulated fleet is founded. */

const FORMER = '0123456789abcdef';
const bytesOf = (text: string): Uint8Array => new TextEncoder().encode(text);

export class MemoryStore implements BackupStore {
  readonly entries = new Map<string, Uint8Array>();
  /** The methods that fail. */
  readonly broken = new Set<keyof BackupStore>();

  async list(): Promise<string[]> {
    this.#check('list');
    return [...this.entries.keys()];
  }

  async write(name: string, data: AsyncIterable<Uint8Array>): Promise<void> {
    this.#check('write');
    const pieces: Uint8Array[] = [];
    for await (const piece of data) pieces.push(piece);
    this.entries.set(name, Buffer.concat(pieces));
  }

  async *read(name: string): AsyncGenerator<Uint8Array> {
    this.#check('read');
    yield this.entries.get(name)!;
  }

  async remove(name: string): Promise<void> {
    this.entries.delete(name);
  }

  #check(method: keyof BackupStore): void {
    if (this.broken.has(method)) throw new Error(`the store cannot ${method}`);
  }
}

/** NeverEmpty: no server shows a tree without the data. */
function demandData(sim: Simulator): void {
  sim.addProbe({
    shown: (server, tree) => {
      if (!tree.has('/kept'))
        sim.kernel.fail(new Violation('NeverEmpty', `server ${server} shows a tree without the data`));
    },
  });
}

/** The directory of a single server that has created `path`, which becomes the first entry of `past`. */
export function singleServerFiles(past: Past, epoch: number, path: string): PastFile[] {
  const empty = past.snapshot();
  past.create(epoch, 1, path);
  const identity = `${FORMER} alone`;
  const identityFile = bytesOf(`${identity}\n${checksumOf(identity).toString(16).padStart(8, '0')}\n`);
  return [empty, past.log(0, 1), ...epochFiles(epoch, epoch), ['version-2/zab-ensemble.identity', identityFile]];
}

/** Gives an instance that has never run the directory of a single server. */
export function withSingleServer(sim: Simulator, id: number): void {
  const past = new Past();
  prepareDisk(sim, id, singleServerFiles(past, 3, '/kept'), past);
  demandData(sim);
}

/** Puts the backup of a lost fleet into a store, and tells the checks of the history that its restore has. */
export function addBackup(sim: Simulator, store: MemoryStore, fleet = 'shop'): string {
  const past = new Past().create(3, 1, '/kept');
  const [{ zxid }] = past.entries;
  const name = backupName(fleet, FORMER, zxid, 0);
  store.entries.set(name, past.snapshot()[1]);
  sim.checks.ledger.preload(ZXID_NONE, [
    ...past.entries,
    new LogEntry(makeZxid(epochAfterBackup(zxid), 1), new Uint8Array()),
  ]);
  for (const id of sim.servers) sim.checks.ledger.forgot(id);
  demandData(sim);
  return name;
}

/** Sets the option `backups` for all later starts. */
export function useBackups(sim: Simulator, backups: Launch['backups']): void {
  const fleet = sim.fleet!;
  const { launch } = fleet.surroundings;
  fleet.surroundings.launch = (instance) => ({ ...(launch?.(instance) ?? { settings: fleet.settings }), backups });
}
