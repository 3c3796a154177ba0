import type { FileSystem, OpenFile } from '../../seams/file-system.ts';

/** Passes the total number of bytes read and written to `report`, after each read or write of `fs`. */
export function meteredFileSystem(fs: FileSystem, report: (read: number, written: number) => void): FileSystem {
  let [read, written] = [0, 0];
  /** An error from `report` fails the call, like an I/O error. */
  const count = (error: Error | null, bytesRead: number, bytesWritten: number): Error | null => {
    if (error !== null) return error;
    read += bytesRead;
    written += bytesWritten;
    try {
      report(read, written);
      return null;
    } catch (thrown) {
      return new Error(`onProgress failed: ${String(thrown)}`, { cause: thrown });
    }
  };
  const metered = (file: OpenFile): OpenFile => ({
    durableWrites: file.durableWrites,
    read: (into, at, length, position, done) =>
      file.read(into, at, length, position, (error, bytes) => done(count(error, bytes, 0), bytes)),
    write: (bytes, length, position, done) =>
      file.write(bytes, length, position, (error) => done(count(error, 0, length))),
    truncate: (size, done) => file.truncate(size, done),
    datasync: (done) => file.datasync(done),
    close: (done) => file.close(done),
  });
  return {
    ...fs,
    open: (path, mode, done) => fs.open(path, mode, (error, file) => done(error, file && metered(file))),
  };
}
