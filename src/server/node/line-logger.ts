import { isError, ownMessageOf } from '../../base/util/exceptions.ts';
import { printable } from '../../base/util/printable.ts';
import { checkNames } from '../../base/validation/rules.ts';
import { badOption } from '../../base/validation/values.ts';
import { isWarning } from '../../client/session/logging.ts';
import type { Logger, LogLevel } from '../../seams/logger.ts';

const LEVELS: readonly LogLevel[] = ['debug', 'info', 'warn', 'error'];
const LEVEL_LABELS: Readonly<Record<LogLevel, string>> = {
  debug: 'DEBUG',
  info: 'INFO ',
  warn: 'WARN ',
  error: 'ERROR',
};

/** Options of {@link lineLogger}. */
export interface LineLoggerOptions {
  /** The minimum level to write. @default 'info' */
  readonly level?: LogLevel | undefined;
  /** `text` for human-readable lines, `json` for one object per line. @default 'text' */
  readonly format?: 'text' | 'json' | undefined;
  /**
   * Receives each line, without a line terminator.
   *
   * @default `console.log`, and `console.error` for `warn` and `error`
   */
  readonly write?: ((line: string, level: LogLevel) => void) | undefined;
}

/** Creates a {@link Logger} that writes lines with time, level, message and fields. Control characters are escaped. */
export function lineLogger(options: LineLoggerOptions = {}): Logger {
  checkNames(options, ['level', 'format', 'write']);
  const { level: lowest = 'info', format = 'text', write = toConsole } = options;
  if (!LEVELS.includes(lowest)) throw badOption('level', `must be one of ${LEVELS.join(', ')}`, lowest);
  if (format !== 'text' && format !== 'json') throw badOption('format', 'must be text or json', format);
  const minLevelIndex = LEVELS.indexOf(lowest);
  const lineOf = format === 'json' ? jsonLine : textLine;
  return (level, message, fields = {}) => {
    if (LEVELS.indexOf(level) >= minLevelIndex) write(lineOf(new Date().toISOString(), level, message, fields), level);
  };
}

type LineOf = (time: string, level: LogLevel, message: string, fields: Readonly<Record<string, unknown>>) => string;

const textLine: LineOf = (time, level, message, fields) => {
  const rest = Object.entries(fields).map(([name, value]) => ` ${name}=${plain(value)}`);
  const text = `${message}${rest.join('')}`.replaceAll(/\s*\n\s*/g, ' ');
  // Tabs separate the fields of an audit line.
  return `${time} ${LEVEL_LABELS[level]} ${printable(text, '\t')}`;
};

const jsonLine: LineOf = (time, level, message, fields) => {
  const line: Record<string, unknown> = { time, level, message };
  for (const [name, value] of Object.entries(fields)) {
    line[name] = plain(value);
    if (isError(value)) line.stack = value.stack;
  }
  return printable(JSON.stringify(line));
};

/** Converts values that JSON cannot represent to strings, so that no field can make the logger throw. */
function plain(value: unknown): string | number | boolean | null {
  if (value === null || typeof value === 'number' || typeof value === 'boolean') return value;
  return ownMessageOf(value);
}

function toConsole(line: string, level: LogLevel): void {
  if (isWarning(level)) console.error(line);
  else console.log(line);
}
