import { detached } from '../../base/util/detached.ts';
import { isError, messageOf, stacksOf } from '../../base/util/exceptions.ts';
import { printable, printableLines } from '../../base/util/printable.ts';
import type { Logger, LogLevel, ObjectLogger } from '../../seams/logger.ts';

type Fields = NonNullable<Parameters<Logger>[2]>;

const LEVELS = ['debug', 'info', 'warn', 'error'] as const;

/** Completes the phrase "must be". */
export const LOGGER_FORMS = `a function, or an object with the methods ${LEVELS.join(', ')}`;

export const isLogger = (value: unknown): value is Logger | ObjectLogger =>
  typeof value === 'function' || hasLevels(value);

const hasLevels = (value: unknown): value is ObjectLogger =>
  LEVELS.every((level) => typeof (value as Partial<ObjectLogger> | null | undefined)?.[level] === 'function');

export const isWarning = (level: LogLevel): boolean => level === 'warn' || level === 'error';

/** Writes warnings and errors to standard error. */
export const defaultLogger: Logger = (level, message, fields) => {
  if (!isWarning(level)) return;
  const { stack = stacksOf(fields?.error), ...rest } = fields ?? {};
  const details = Object.entries(rest).map(([name, value]) => ` ${name}=${messageOf(value)}`);
  const line = printable(`zab-ensemble ${level}: ${message}${details.join('')}`);
  console.error(typeof stack === 'string' ? `${line}\n  ${printableLines(stack)}` : line);
};

/** The function that writes to the option `logger`. A line belongs to no request, so it has no async context. */
export function loggerOf(option: Logger | ObjectLogger | undefined): Logger {
  if (!isLogger(option) || option === defaultLogger) return defaultLogger;
  const write = typeof option === 'function' ? option : writerTo(option);
  return (...line) => detached(() => write(...line));
}

/** Looks up the method for each line, because pino replaces its methods when its level changes. */
function writerTo(target: ObjectLogger): Logger {
  // winston would drop a message that comes second. It and `console` have `log`; pino only as a custom level.
  const isPinoLike = 'bindings' in target || ('child' in target && !('log' in target));
  const wantsMessage = (level: LogLevel): boolean => !isPinoLike && ('log' in target || target[level].length === 1);
  return (level, message, fields) => {
    if (wantsMessage(level))
      return Reflect.apply(target[level], target, fields === undefined ? [message] : [message, withStacks(fields)]);
    const first = withErr(fields ?? {});
    // An unknown logger might expect the message first, so make the fields print as the message.
    if (!isPinoLike)
      Object.defineProperty(first, 'toString', { value: () => message, configurable: true, writable: true });
    target[level](first, message);
  };
}

/** pino serialises an error only under the name `err`. */
function withErr(fields: Fields): Fields {
  const { error, ...rest } = fields;
  return isError(error) ? { ...rest, err: error } : { ...fields };
}

/** In JSON, an error has neither its message nor its stack. */
const withStacks = (fields: Fields): Fields =>
  Object.fromEntries(
    Object.entries(fields).map(([name, value]) => [name, isError(value) ? (value.stack ?? `${value}`) : value]),
  );
