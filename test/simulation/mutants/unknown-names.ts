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

const isMember = (node: ts.PrivateIdentifier): boolean =>
  ts.findAncestor(
    node,
    (outer) => ts.isClassLike(outer) && outer.members.some(({ name }) => name?.getText() === node.text),
  ) !== undefined;

/**
 * The variables, types and private members that a source file uses without declaring or importing them. Globals do not
 * count. It only resolves names, because checking the types of every mutant is much slower.
 */
export function unknownNames(source: string): Set<string> {
  const file = ts.createSourceFile('mutant.ts', source, ts.ScriptTarget.Latest, true);
  const checker = ts.createProgram([file.fileName], OPTIONS, { ...HOST, getSourceFile: () => file }).getTypeChecker();
  const names = new Set<string>();
  const visit = (node: ts.Node): void => {
    if (ts.isPrivateIdentifier(node) && !isMember(node)) names.add(node.text);
    if (ts.isIdentifier(node) && !isLabel(node) && !checker.resolveName(node.text, node, ts.SymbolFlags.All, false))
      names.add(node.text);
    ts.forEachChild(node, visit);
  };
  visit(file);
  return new Set([...names].filter((name) => !(name in globalThis)));
}
