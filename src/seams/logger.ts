/** The severity of a log line. */
export type LogLevel = 'debug' | 'info' | 'warn' | 'error';

/** Receives a node's log lines. Must not throw or block. `fields` holds plain values. */
export type Logger = (level: LogLevel, message: string, fields?: Readonly<Record<string, unknown>>) => void;

/**
 * A logger with a method for each level, such as pino's or Fastify's. It is called as `info(fields, message)`, with an
 * error in the field `err`. One whose methods have a single parameter, or that has a method `log` and is not pino,
 * such as `console` or winston, is called as `info(message, fields)`.
 */
export type ObjectLogger = Readonly<Record<LogLevel, (fields: object, message: string) => void>>;
