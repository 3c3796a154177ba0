import ts from 'typescript';

/** Resolves names across the declaration files of the build, which rename them on the way. */
export class Declarations {
  readonly #program: ts.Program;
  readonly #checker: ts.TypeChecker;

  constructor(files: readonly string[]) {
    this.#program = ts.createProgram(files, {
      module: ts.ModuleKind.ESNext,
      moduleResolution: ts.ModuleResolutionKind.Bundler,
      lib: ['lib.es2022.d.ts'],
      types: [],
    });
    this.#checker = this.#program.getTypeChecker();
  }

  statementsOf(file: string): readonly ts.Statement[] {
    return this.#program.getSourceFile(file)!.statements;
  }

  exportsOf(file: string): { name: string; target: ts.Symbol }[] {
    const module = this.#checker.getSymbolAtLocation(this.#program.getSourceFile(file)!)!;
    return this.#checker
      .getExportsOfModule(module)
      .map((symbol) => ({ name: symbol.name, target: this.#resolve(symbol) }));
  }

  targetOf(name: ts.Identifier): ts.Symbol | undefined {
    const symbol = this.#checker.getSymbolAtLocation(name);
    return symbol && this.#resolve(symbol);
  }

  /** The top-level statements that declare a symbol. None for a member, a global or a symbol of a dependency. */
  definitionsOf(symbol: ts.Symbol): ts.Node[] {
    return (symbol.declarations ?? [])
      .map((node) => (ts.isVariableDeclaration(node) ? node.parent.parent : node))
      .filter(({ parent }) => parent && ts.isSourceFile(parent) && this.#isBuilt(parent));
  }

  /** The members of a class or interface, each with the class or interface that declares it. */
  membersOf(symbol: ts.Symbol): { member: ts.NamedDeclaration; owner: ts.Symbol }[] {
    if (!(symbol.flags & (ts.SymbolFlags.Class | ts.SymbolFlags.Interface))) return [];
    const properties = this.#checker.getDeclaredTypeOfSymbol(symbol).getProperties();
    return properties
      .flatMap(({ declarations = [] }) => declarations.slice(0, 1))
      .flatMap((member) => {
        const { parent } = member;
        const isNamed = ts.isClassDeclaration(parent) || ts.isInterfaceDeclaration(parent);
        return isNamed ? [{ member, owner: this.targetOf(parent.name!)! }] : [];
      });
  }

  #isBuilt(file: ts.SourceFile): boolean {
    return !this.#program.isSourceFileFromExternalLibrary(file) && !this.#program.isSourceFileDefaultLibrary(file);
  }

  #resolve(symbol: ts.Symbol): ts.Symbol {
    return symbol.flags & ts.SymbolFlags.Alias ? this.#checker.getAliasedSymbol(symbol) : symbol;
  }
}

/** Removes the suffix that the bundler adds to a name that is used twice. */
export const sourceName = (name: string): string => name.replace(/\$\d+$/, '');

export const hasTag = (node: ts.Node, tag: string): boolean =>
  ts.getJSDocTags(node).some(({ tagName }) => tagName.text === tag);
