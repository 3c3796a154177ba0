import ts from 'typescript';

const OPTIONS: ts.CompilerOptions = { noLib: true, noResolve: true, types: [], target: ts.ScriptTarget.Latest };

/**
 * The variables, types and private members that a source file uses without declaring or importing them. Globals do not
 * count.
 */
export function unknownNames(source: string): Set<string> {
  const file = ts.createSourceFile('mutant.ts', source, ts.ScriptTarget.Latest, true);
  const host = { ...ts.createCompilerHost(OPTIONS), getSourceFile: () => file };
  const names = ts
    .createProgram([file.fileName], OPTIONS, host)
    .getSemanticDiagnostics(file)
    .map(({ messageText }) => ts.flattenDiagnosticMessageText(messageText, ' '))
    .flatMap((message) => /^(?:Cannot find name '|Property '(?=#))([^']+)'/.exec(message)?.[1] ?? []);
  return new Set(names.filter((name) => !(name in globalThis)));
}
