import type Long from 'long';
import { epochOf, formatZxid } from '../../base/model/zxid.ts';
import { bytesOf, checksumOf, corrupt } from './checksums.ts';
import type { Disk } from './disk.ts';
import type { Steps } from './steps.ts';

/*
 * The two epoch files (docs/internals/protocol/files.md#epochs): a decimal number, then a line with its checksum
 * in spaces and tabs. ZooKeeper reads only the first line and earlier releases trim white space, so
 * both accept it. Neither writes it, which shows that one of them has used the directory.
 */

export type EpochName = 'acceptedEpoch' | 'currentEpoch';

export const EPOCH_NAMES: readonly EpochName[] = ['acceptedEpoch', 'currentEpoch'];

export interface Epochs {
  readonly acceptedEpoch: number;
  readonly currentEpoch: number;
}

/**
 * Throws if `epoch` cannot be the next value of `name`: epochs never decrease, and `currentEpoch` never exceeds
 * `acceptedEpoch`.
 */
export function checkEpoch(epochs: Epochs, name: EpochName, epoch: number): void {
  if (!Number.isSafeInteger(epoch) || epoch < epochs[name] || epoch > 0xffffffff) {
    throw new Error(`${name}: ${epoch} cannot follow ${epochs[name]}`);
  }
  if (name === 'currentEpoch' && epoch > epochs.acceptedEpoch) {
    throw new Error(`currentEpoch: ${epoch} is higher than acceptedEpoch, ${epochs.acceptedEpoch}`);
  }
}

const checksumLine = (digits: string): string =>
  checksumOf(digits).toString(2).padStart(32, '0').replaceAll('0', ' ').replaceAll('1', '\t');

/** Replaces an epoch file durably. */
export function* writeEpoch(disk: Disk, directory: string, name: EpochName, epoch: number): Steps<void> {
  yield* disk.replace(directory, name, bytesOf(`${epoch}\n${checksumLine(String(epoch))}`));
}

interface EpochFile {
  readonly epoch: number;
  readonly hasChecksum: boolean;
}

export interface FoundEpochs {
  readonly epochs: Epochs;
  /** The epochs as their files have them, with 0 for a missing file. */
  readonly stored: Epochs;
  /** The files that must be rewritten: with a higher epoch, or with a checksum. */
  readonly outdated: readonly EpochName[];
}

/**
 * Reads both epochs and reconciles them with a history that ends at `lastZxid`. A missing file defaults to the epoch of
 * the history. Changes no file.
 *
 * A crash between the end of a synchronisation and the write of `currentEpoch` leaves a history with a later epoch than
 * that file (ZOOKEEPER-1653, ZOOKEEPER-2354). `currentEpoch` is then raised: an epoch's transactions follow its
 * leader's entire initial history, so a server that has one of them has that history. `acceptedEpoch` is written before
 * the synchronisation, so a lower one is an error.
 */
export function* readEpochs(disk: Disk, directory: string, lastZxid: Long): Steps<FoundEpochs> {
  const reached = epochOf(lastZxid);
  const accepted = yield* readEpoch(disk, directory, 'acceptedEpoch');
  const current = yield* readEpoch(disk, directory, 'currentEpoch');
  const acceptedEpoch = accepted?.epoch ?? reached;
  const currentEpoch = Math.max(current?.epoch ?? reached, reached);
  if (acceptedEpoch < reached) {
    throw corrupt(
      `${directory}/acceptedEpoch: ${acceptedEpoch} is lower than the epoch of the last transaction, ${formatZxid(lastZxid)}`,
    );
  }
  if (acceptedEpoch < currentEpoch) {
    const shown = accepted === undefined ? `missing, so ${acceptedEpoch}` : String(acceptedEpoch);
    throw corrupt(`${directory}/acceptedEpoch: ${shown} is lower than currentEpoch, ${currentEpoch}`);
  }
  const outdated: EpochName[] = [];
  if (accepted?.hasChecksum === false) outdated.push('acceptedEpoch');
  if (current !== undefined && (current.epoch < currentEpoch || !current.hasChecksum)) outdated.push('currentEpoch');
  const stored: Epochs = {
    acceptedEpoch: accepted?.epoch ?? 0,
    currentEpoch: current === undefined ? 0 : currentEpoch,
  };
  return { epochs: { acceptedEpoch, currentEpoch }, stored, outdated };
}

/** The epoch in a file; undefined if the file does not exist. */
export function* readEpoch(disk: Disk, directory: string, name: EpochName): Steps<EpochFile | undefined> {
  const text = yield* disk.readText(`${directory}/${name}`);
  if (text === undefined) return undefined;
  const digits = text.trim();
  const epoch = Number(digits);
  if (!/^\d{1,10}$/.test(digits) || epoch > 0xffffffff)
    throw corrupt(`${directory}/${name}: ${JSON.stringify(digits)} is not a valid epoch`);
  const hasChecksum = /\s{33}$/.test(text);
  if (hasChecksum && !text.endsWith(checksumLine(digits)))
    throw corrupt(`${directory}/${name}: checksum mismatch for epoch ${digits}`);
  return { epoch, hasChecksum };
}
