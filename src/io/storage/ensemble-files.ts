import { compareZxid, ZXID_NONE } from '../../base/model/zxid.ts';
import { serversIn, versionOf } from '../../zab/ensemble-config.ts';
import { bytesOf, checksumOf, corrupt } from './checksums.ts';
import type { Disk } from './disk.ts';
import { CONFIG_FILE, IDENTITY_FILE } from './layout.ts';
import type { Steps } from './steps.ts';
import { type ConfigMark, dataLossError, type WatermarkValues } from './watermark.ts';

/*
 * The files that describe the ensemble: its identity and its configuration (docs/internals/protocol/files.md).
 */

const identityText = (identity: string): string =>
  `${identity}\n${checksumOf(identity).toString(16).padStart(8, '0')}\n`;

/** The identity in the text of its file; undefined if that is corrupt. */
export function identityIn(text: string): string | undefined {
  const [identity] = text.split('\n');
  return text === identityText(identity) ? identity : undefined;
}

export const writeIdentity = (disk: Disk, directory: string, identity: string): Steps<void> =>
  disk.replace(directory, IDENTITY_FILE, bytesOf(identityText(identity)));

/** The identity stored in `directory`; undefined if there has never been one. */
export function* readIdentity(disk: Disk, directory: string, marks: WatermarkValues): Steps<string | undefined> {
  const path = `${directory}/${IDENTITY_FILE}`;
  const text = yield* disk.readUtf8(path);
  if (text === undefined) {
    if (marks.hasIdentity) throw dataLossError(`${path} is missing`);
    return undefined;
  }
  const identity = identityIn(text);
  if (identity === undefined) throw corrupt(`${path}: checksum mismatch`);
  return identity;
}

export const markOfConfig = (text: string): ConfigMark => ({
  version: versionOf(text) ?? ZXID_NONE,
  members: checksumOf(text.replace(/^version=[0-9a-f]+$/m, '')),
});

/**
 * Whether `text` is the configuration of `mark`, or one that could have replaced it. Corruption in one place changes
 * either the version or the members, whereas a reconfiguration changes both.
 */
export function fitsMark(text: string, mark: ConfigMark | undefined): boolean {
  const isReadable = serversIn(text) !== null && versionOf(text) !== undefined;
  if (mark === undefined) return isReadable;
  const { version, members } = markOfConfig(text);
  const order = compareZxid(version, mark.version);
  return members === mark.members ? order === 0 : order > 0 && isReadable;
}

/** The configuration in `dataDir`; undefined if there has never been one. */
export function* readConfig(disk: Disk, dataDir: string, marks: WatermarkValues): Steps<string | undefined> {
  const path = `${dataDir}/${CONFIG_FILE}`;
  const text = yield* disk.readUtf8(path);
  if (text === undefined ? marks.config === undefined : fitsMark(text, marks.config)) return text;
  if (marks.config === undefined) throw corrupt(`${path} is not a valid configuration`);
  throw dataLossError(`${path} is ${text === undefined ? 'missing' : 'not the configuration that was stored'}`);
}
