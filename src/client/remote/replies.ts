import type { ReadOperation, ReadResult } from '../../api/operations.ts';
import { Err, Op } from '../../base/model/codes.ts';
import { withoutStack, ZabError } from '../../base/model/errors.ts';
import type { MultiOp } from '../../base/model/records.ts';
import { readIds } from '../../io/wire/acl.ts';
import {
  type MultiReadResult,
  readDataAndStat,
  readMultiReadResults,
  readMultiResults,
  readNames,
  readPathAndStat,
} from '../../io/wire/client-replies.ts';
import { JuteError, type JuteReader } from '../../io/wire/jute.ts';
import { ZnodeData } from '../../tree/znode-data.ts';
import { procedureResult } from '../session/procedures.ts';
import { multiError, multiResults } from '../session/results.ts';
import type { Chroot } from './chroot.ts';
import type { ReadReply } from './remote-calls.ts';

/* Decoders of reply bodies, which return the results of the public API. */

export const nothing: ReadReply = () => undefined;
export const number: ReadReply = (body) => body.int();
export const identities: ReadReply = (body) => [...readIds(body)];

export const data: ReadReply = (body: JuteReader): ZnodeData => {
  const { data: octets, stat } = readDataAndStat(body);
  return ZnodeData.of(octets, stat);
};

export const created =
  (chroot: Chroot): ReadReply =>
  (body) => {
    const { path, stat } = readPathAndStat(body);
    return { path: chroot.shown(path), stat };
  };

/** A prefix can match paths outside the chroot, which are omitted. */
export const ephemerals =
  (chroot: Chroot): ReadReply =>
  (body) =>
    readNames(body)
      .map((path) => chroot.toClient(path))
      .filter((path) => path !== undefined);

/** `ops` are the operations with the session's paths. */
export const multi =
  (chroot: Chroot, ops: readonly MultiOp[]): ReadReply =>
  (body) => {
    const results = readMultiResults(body);
    if (results.some(({ err }) => err !== Err.ok)) return multiError(results, ops, chroot.root);
    return multiResults(
      results.map((result) => (result.path === null ? result : { ...result, path: chroot.shown(result.path) })),
    );
  };

export const procedure =
  (name: string): ReadReply =>
  (body, { zxid }) =>
    procedureResult(name, zxid, readMultiResults(body));

/**
 * An operation of a multiRead, with the session's path. One with an error was not sent to the
 * server.
 */
export interface ReadPart extends ReadOperation {
  readonly error: ZabError | null;
}

export const multiRead =
  (chroot: Chroot, parts: readonly ReadPart[]): ReadReply =>
  (body) => {
    const answers = readMultiReadResults(body);
    let next = 0;
    return parts.map(({ path, error }): ReadResult => {
      if (error !== null) return { type: 'error', error };
      const answer = answers[next++];
      if (answer === undefined)
        throw new JuteError(`${answers.length} results for a multiRead of more operations`, body.pos);
      return readResult(answer, path, chroot);
    });
  };

function readResult(result: MultiReadResult, path: string, chroot: Chroot): ReadResult {
  switch (result.type) {
    case Op.getData:
      return { type: 'getData', value: ZnodeData.of(result.data, result.stat) };
    case Op.getChildren:
      return { type: 'getChildren', children: [...result.children] };
    default:
      return { type: 'error', error: withoutStack(() => ZabError.fromNumber(result.err, path, chroot.root)) };
  }
}
