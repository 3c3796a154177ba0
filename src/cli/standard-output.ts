import { fstatSync, writeFileSync } from 'node:fs';

/**
 * Makes the process exit with status 1 if its standard output could not be written. A reader that closes the pipe, as
 * `head` does, has all that it wants, so that is not a failure.
 */
export function failOnLostOutput(): void {
  const { stdout, stderr } = process;
  if (fstatSync(stdout.fd).isFile()) stdout._write = writeWholly;
  let failure: Error | undefined;
  stdout.on('error', (error: NodeJS.ErrnoException) => {
    if (error.code === 'EPIPE' || failure !== undefined) return;
    failure = error;
    stderr.write(`zab-ensemble: cannot write the output: ${error.message}\n`);
  });
  process.on('exit', (code) => {
    if (code === 0 && failure !== undefined) process.exitCode = 1;
  });
}

/** Node.js ignores a partial write to a file, which is how a disk reports that it has just become full. */
function writeWholly(chunk: Uint8Array, _encoding: string, done: (error?: Error) => void): void {
  try {
    writeFileSync(process.stdout.fd, chunk);
  } catch (error) {
    return done(error as Error);
  }
  done();
}
