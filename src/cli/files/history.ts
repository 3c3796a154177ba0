import { compareZxid, formatZxid, history, type ZnodeChange } from '../../index.ts';
import { type GivenMoment, MOMENT_USAGE, readMoment } from '../moments/moment.ts';
import { jsonText } from '../shell/text.ts';
import { EXIT, type Subcommand } from '../subcommand.ts';
import { findDirectories } from './directories.ts';
import { aclText, dataText, progressOn, timeText } from './text.ts';
import { unconfirmedChanges } from './unconfirmed.ts';

const USAGE = `Usage: zab-ensemble history [options] <dataDir | zoo.cfg> <path>

Prints every change of a znode that is recorded in the files of a server: time, zxid, session, type
of change and data. The server can be running. A line ends with (unconfirmed) if the files do not
show that its change was committed.

  --from MOMENT    omit earlier changes
  --to MOMENT      omit later changes
  -r, --recursive  include all znodes below the path
  --json           one JSON object per line

${MOMENT_USAGE}
Exit codes: 0 success, 1 corrupt files or not a data directory, 2 invalid command line.
`;

const OPTIONS = {
  from: { type: 'string' },
  to: { type: 'string' },
  recursive: { type: 'boolean', short: 'r', default: false },
} as const;

export const historyCommand: Subcommand<typeof OPTIONS> = {
  usage: USAGE,
  options: OPTIONS,
  words: [2, 2],
  async run({ words: [place, path], values }, output) {
    const [from, to] = [readMoment('--from', values.from, output), readMoment('--to', values.to, output)];
    const isRecursive = values.recursive;
    const onProgress = progressOn(output);
    const { dataDir, dataLogDir } = await findDirectories(place);
    let isEmpty = true;
    let unconfirmed = 0;
    try {
      for await (const change of history(dataDir, path, { dataLogDir, recursive: isRecursive, onProgress })) {
        if (from !== undefined && isBefore(change, from)) continue;
        if (to !== undefined && isAfter(change, to)) {
          // The znodes found at the start of the log are not in zxid order.
          if (change.type === 'found') continue;
          break;
        }
        isEmpty = false;
        if (change.unconfirmed) unconfirmed++;
        output.line(output.isJson ? jsonOf(change) : textOf(change, isRecursive));
        if (!(await output.flushLater())) return EXIT.ok;
      }
    } finally {
      await output.flush();
      if (unconfirmed > 0) output.note(unconfirmedChanges(unconfirmed));
    }
    if (isEmpty && !output.isJson)
      output.note(`${path}: no changes recorded in ${dataDir}${from || to ? ' for that period' : ''}`);
    return EXIT.ok;
  },
};

const isBefore = ({ zxid, time }: ZnodeChange, moment: GivenMoment): boolean =>
  'time' in moment ? time < moment.time : compareZxid(zxid, moment.zxid) < 0;

const isAfter = ({ zxid, time }: ZnodeChange, moment: GivenMoment): boolean =>
  'time' in moment ? time > moment.time : compareZxid(zxid, moment.zxid) > 0;

const jsonOf = ({ time, ...change }: ZnodeChange): string => jsonText({ time: timeText(time), ...change });

function textOf({ time, zxid, session, type, path, data, acl, unconfirmed }: ZnodeChange, hasPath: boolean): string {
  const words = [timeText(time), formatZxid(zxid), session === undefined ? '-' : formatZxid(session), type];
  if (hasPath) words.push(path);
  if (data !== undefined) words.push(dataText(data));
  else if (acl !== undefined) words.push(aclText(acl));
  if (unconfirmed) words.push('(unconfirmed)');
  return words.join(' ');
}
