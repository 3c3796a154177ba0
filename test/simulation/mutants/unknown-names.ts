import ts from 'typescript';

const OPTIONS: ts.CompilerOptions = { noLib: true, noResolve: true, types: [], target: ts.ScriptTarget.Latest };
const HOST = ts.createCompilerHost(OPTIONS);

/** Whether an identifier declares something or selects a member, rather than refers to a variable or a type. */
function isLabel(node: ts.Identifier): boolean {
  const { parent } = node;
  if (ts.isShorthandPropertyAssignment(parent)) return false;
  if (ts.isQualifiedName(parent)) return parent.right === node;
  const { name, propertyName, label } = parent as { name?: ts.Node; propertyName?: ts.Node; label?: ts.Node };
  return [name, propertyName, label].includes(node);
}

/**
 * The variables, types and private members that a source file uses without declaring or importing them. Globals do not
 * count. It only resolves names, because checking the types of every mutant would take ten times as long.
 */
export function unknownNames(source: string): Set<string> {
  const file = ts.createSourceFile('mutant.ts', source, ts.ScriptTarget.Latest, true);
  const checker = ts.createProgram([file.fileName], OPTIONS, { ...HOST, getSourceFile: () => file }).getTypeChecker();
  const names = new Set<string>();
  const members = new Set<string>();
  const visit = (node: ts.Node): void => {
    if (ts.isPrivateIdentifier(node)) (ts.isClassElement(node.parent) ? members : names).add(node.text);
    else if (!ts.isIdentifier(node)) ts.forEachChild(node, visit);
    else if (!isLabel(node) && !checker.resolveName(node.text, node, ts.SymbolFlags.All, false)) names.add(node.text);
  };
  visit(file);
  return new Set([...names].filter((name) => !members.has(name) && !(name in globalThis)));
}
