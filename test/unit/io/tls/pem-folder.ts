import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import type { Identity } from './certificates.ts';

/** A temporary folder with PEM files, for programs that take no certificates but files. */
export class PemFolder {
  readonly path = mkdtempSync(join(tmpdir(), 'zab-pem-'));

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

  remove(): void {
    rmSync(this.path, { recursive: true, force: true });
  }
}
