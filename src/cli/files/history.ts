import { compareZxid, formatZxid, history, type Long, type Moment, type ZnodeChange } from '../../index.ts';
import { jsonText } from '../shell/text.ts';
import { EXIT, type FileCommand, findDirectories } from './command.ts';
import { aclText, dataText, timeText } from './text.ts';

const USAGE = `Usage: zab-ensemble history [options] <dataDir | zoo.cfg> <path>

Prints every change of a znode that is recorded in the files of a server: time, zxid, session, type
of change and data. The server can be running.

  --from MOMENT    omit earlier changes: a zxid such as 0x500000123, or a time such as 2026-12-19T08:00Z
  --to MOMENT      omit later changes
  -r, --recursive  include all znodes below the path
  --json           one JSON object per line

Exit codes: 0 success, 1 corrupt files or not a data directory, 2 invalid command line.
`;

export const historyCommand: FileCommand = {
  usage: USAGE,
  options: ['json', 'from', 'to', 'recursive'],
  words: 2,
  async run({ words: [place, path], isRecursive, from, to }, output) {
    const { dataDir, dataLogDir } = await findDirectories(place);
    let isEmpty = true;
    try {
      for await (const change of history(dataDir, path, { dataLogDir, recursive: isRecursive })) {
        if (from !== undefined && isBefore(change, from)) continue;
        if (to !== undefined && isAfter(change, to)) {
          // The znodes found at the start of the log are not in zxid order.
          if (change.type === 'found') continue;
          break;
        }
        isEmpty = false;
        output.line(output.isJson ? jsonOf(change) : textOf(change, isRecursive));
        if (!(await output.flushLater())) return EXIT.ok;
      }
    } finally {
      await output.flush();
    }
    if (isEmpty && !output.isJson) output.report('', `${path}: no changes recorded in ${dataDir}`);
    return EXIT.ok;
  },
};

const isBefore = ({ zxid, time }: ZnodeChange, moment: Moment): boolean =>
  'time' in moment ? time < Number(moment.time) : compareZxid(zxid, moment.zxid as Long) < 0;

const isAfter = ({ zxid, time }: ZnodeChange, moment: Moment): boolean =>
  'time' in moment ? time > Number(moment.time) : compareZxid(zxid, moment.zxid as Long) > 0;

const jsonOf = ({ time, ...change }: ZnodeChange): string => jsonText({ time: timeText(time), ...change });

function textOf({ time, zxid, session, type, path, data, acl }: ZnodeChange, hasPath: boolean): string {
  const words = [timeText(time), formatZxid(zxid), session === undefined ? '-' : formatZxid(session), type];
  if (hasPath) words.push(path);
  if (data !== undefined) words.push(dataText(data));
  else if (acl !== undefined) words.push(aclText(acl));
  return words.join(' ');
}
