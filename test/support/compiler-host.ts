import ts from 'typescript';

/**
 * Returns a function that creates a compiler host, in which the files in `memory` exist too. Those hosts parse each
 * file on disk only once, so their programs must have the same language options.
 */
export function compilerHosts(): (options: ts.CompilerOptions, memory: ReadonlyMap<string, string>) => ts.CompilerHost {
  const parsed = new Map<string, ts.SourceFile | undefined>();
  return (options, memory) => {
    const host = ts.createCompilerHost(options);
    const { readFile, fileExists, getSourceFile } = host;
    host.readFile = (name) => memory.get(name) ?? readFile(name);
    host.fileExists = (name) => memory.has(name) || fileExists(name);
    // Folders that exist in memory only count too.
    delete host.directoryExists;
    host.getSourceFile = (name, ...rest) => {
      if (memory.has(name) || !parsed.has(name)) parsed.set(name, getSourceFile(name, ...rest));
      return parsed.get(name);
    };
    return host;
  };
}
