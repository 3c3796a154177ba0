const host = globalThis as unknown as { readonly process?: { getBuiltinModule?(name: string): unknown } };

interface Files {
  mkdirSync(path: string, options: { recursive: true }): void;
  mkdtempSync(prefix: string): string;
  writeFileSync(path: string, text: string): void;
}

/**
 * Writes a file into a directory, or into a new temporary one. Returns its path. Throws if the host has no file system.
 */
export function saveText(directory: string | undefined, name: string, text: string): string {
  const load = host.process?.getBuiltinModule;
  if (load === undefined) throw new Error('writing a file requires Node.js 20.16 or later');
  const fs = load('node:fs') as Files;
  const { join } = load('node:path') as { join(...parts: string[]): string };
  const { tmpdir } = load('node:os') as { tmpdir(): string };
  if (directory !== undefined) fs.mkdirSync(directory, { recursive: true });
  const path = join(directory ?? fs.mkdtempSync(join(tmpdir(), 'zab-ensemble-')), name);
  fs.writeFileSync(path, text);
  return path;
}
