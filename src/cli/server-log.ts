import { type AuditLog, type Logger, type LogLevel, lineLogger, ZabError } from '../index.ts';
import { LineFile } from './line-file.ts';
import type { ServerCommand } from './server-command.ts';

/** The log of this process. Warnings and errors go to standard error, other lines to standard output. */
export function processLogger(command?: ServerCommand): Logger {
  const write = lineLogger({ level: command?.level, format: command?.isJson ? 'json' : 'text', write: writeLine });
  // Every line of this process is about the same server.
  return (level, text, { server: _, ...rest } = {}) => write(level, text, rest);
}

function writeLine(line: string, level: LogLevel): void {
  const stream = level === 'warn' || level === 'error' ? process.stderr : process.stdout;
  stream.write(`${line}\n`);
}

/** An audit log that appends to a file. Throws BAD_OPTIONS if the file is not writable. */
export function auditFileLog(path: string, isJson: boolean, log: Logger, fileMode?: number): AuditLog {
  try {
    const file = new LineFile(path, (error) => log('error', `audit log lines were lost: ${error.message}`), fileMode);
    const write = lineLogger({ format: isJson ? 'json' : 'text', write: (line) => file.add(line) });
    return (line, entry) =>
      isJson ? write('info', entry.command ?? entry.operation, { ...entry }) : write('info', line);
  } catch (error) {
    throw new ZabError('BAD_OPTIONS', `--audit-log: ${(error as Error).message}`);
  }
}
