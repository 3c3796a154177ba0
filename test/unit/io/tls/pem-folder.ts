import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { temporaryDirectory } from '../../../support/directories.ts';
import type { Identity } from './certificates.ts';

/** A temporary folder with PEM files, for programs that take no certificates but files. */
export class PemFolder {
  readonly path = temporaryDirectory('pem');

  /** A file with a certificate. */
  certificate(name: string, cert: string): string {
    const path = join(this.path, `${name}.pem`);
    writeFileSync(path, cert);
    return path;
  }

  /** A file with a key and its certificate, as Java wants them. */
  identity(name: string, { key, cert }: Identity): string {
    return this.certificate(name, key + cert);
  }
}
