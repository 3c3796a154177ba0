import { join } from 'node:path';
import ts from 'typescript';
import { compilerHosts } from '../support/compiler-host.ts';
import { root } from './files.ts';
import type { Files } from './source.ts';

/* Which exports of the entry points the manual teaches, and which the declarations of those need. */

export interface Export {
  /** The specifier by which a program imports it. */
  readonly entry: string;
  readonly name: string;
  readonly symbol: ts.Symbol;
}

const IMPORT = /(?:import|const) (?:type )?\{([^}]*)\} (?:from |= require\(|= await import\()'(zab-ensemble[\w/]*)'/g;

/** The pages for users. The changelog also names what is gone, and Internals what was never public. */
const isPage = (path: string): boolean => path === 'README.md' || /^docs\/(?!internals\/).*\.md$/.test(path);

/** A page teaches a name by importing it or by putting it in backticks, and an example by importing it. */
function teacherOf(files: Files): (exported: Export) => boolean {
  const texts = (wanted: (path: string) => boolean): string[] =>
    [...files].flatMap(([path, text]) => (wanted(path) ? text : []));
  const imported = new Set(
    texts((path) => isPage(path) || path.startsWith('examples/'))
      .flatMap((text) => [...text.matchAll(IMPORT)])
      .flatMap(([, names, entry]) => names.split(',').map((name) => `${entry} ${/(?:type )?(\w+)/.exec(name)?.[1]}`)),
  );
  const spans = texts(isPage).flatMap((text) => text.replaceAll(/^```.*?^```$/gms, '').match(/`[^`\n]+`/g) ?? []);
  const quoted = new Set(spans.flatMap((span) => span.match(/(?<![\w.-])\w+/g) ?? []));
  return ({ entry, name }) => imported.has(`${entry} ${name}`) || quoted.has(name);
}

/** Whether a node is absent from the declarations that the build writes. */
function isImplementation(node: ts.Node): boolean {
  const { parent } = node;
  if (ts.isFunctionLike(parent) && 'body' in parent && parent.body === node) return true;
  if ('initializer' in parent && parent.initializer === node) return !ts.isArrowFunction(node);
  if (!ts.isClassElement(node)) return false;
  const isPrivate = ts.getCombinedModifierFlags(node) & ts.ModifierFlags.Private;
  return (
    Boolean(isPrivate) ||
    ts.isClassStaticBlockDeclaration(node) ||
    (node.name !== undefined && ts.isPrivateIdentifier(node.name))
  );
}

export class PublicApi {
  readonly exports: readonly Export[];
  readonly #checker: ts.TypeChecker;

  /** `entries` has the source file of each specifier, and `inMemory` the text of files that are not on disk. */
  constructor(entries: Readonly<Record<string, string>>, inMemory: Files = new Map()) {
    const { config } = ts.readConfigFile(join(root, 'tsconfig.json'), ts.sys.readFile);
    const { options } = ts.parseJsonConfigFileContent(config, ts.sys, root);
    const host = compilerHosts()(options, new Map([...inMemory].map(([path, text]) => [join(root, path), text])));
    const program = ts.createProgram(
      Object.values(entries).map((path) => join(root, path)),
      options,
      host,
    );
    this.#checker = program.getTypeChecker();
    this.exports = Object.entries(entries).flatMap(([entry, path]) =>
      this.#checker
        .getExportsOfModule(this.#checker.getSymbolAtLocation(program.getSourceFile(join(root, path))!)!)
        .map((symbol) => ({ entry, name: symbol.name, symbol: this.#resolve(symbol) })),
    );
  }

  /** The exports that the manual in `files` neither names nor needs. */
  untaught(files: Files): Export[] {
    const needed = new Set(this.exports.filter(teacherOf(files)).map(({ symbol }) => symbol));
    const visit = (node: ts.Node): void => {
      if (isImplementation(node)) return;
      const symbol = ts.isIdentifier(node) ? this.#checker.getSymbolAtLocation(node) : undefined;
      if (symbol !== undefined) needed.add(this.#resolve(symbol));
      ts.forEachChild(node, visit);
    };
    // The loop also reaches the symbols that it adds.
    for (const { declarations = [] } of needed)
      for (const declaration of declarations)
        if (!ts.isSourceFile(declaration) && !declaration.getSourceFile().isDeclarationFile) visit(declaration);
    return this.exports.filter(({ symbol }) => !needed.has(symbol));
  }

  #resolve(symbol: ts.Symbol): ts.Symbol {
    return symbol.flags & ts.SymbolFlags.Alias ? this.#checker.getAliasedSymbol(symbol) : symbol;
  }
}
