import { readdirSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import ts from 'typescript';

const { factory } = ts;

type Member = ts.ClassElement | ts.TypeElement;
type Method = ts.MethodDeclaration | ts.MethodSignature;

/**
 * Interfaces and classes whose objects only the package makes. A program may pass them back to it, so they can have new
 * members.
 */
const MADE_HERE = [
  'EnsembleNode',
  'Session',
  'KeptSession',
  'JuteReader',
  'JuteWriter',
  'Simulation',
  'Program',
  'ClientProgram',
  'RunResult',
  'Machine',
];

/** Published declarations, by path below the build's folder. */
export function readDeclarations(folder: string): Map<string, string> {
  const names = readdirSync(folder, { recursive: true, encoding: 'utf8' }).filter((name) => name.endsWith('.d.ts'));
  return new Map(names.map((name) => [name, readFileSync(join(folder, name), 'utf8')]));
}

/** The same text without comments. */
export function withoutComments(path: string, text: string): string {
  return ts.createPrinter({ removeComments: true }).printFile(ts.createSourceFile(path, text, ts.ScriptTarget.Latest));
}

const isMethod = (member: Member): member is Method =>
  (ts.isMethodDeclaration(member) || ts.isMethodSignature(member)) && !ts.isComputedPropertyName(member.name);

const isStatic = (member: Member): boolean =>
  ts.canHaveModifiers(member) &&
  (ts.getModifiers(member) ?? []).some(({ kind }) => kind === ts.SyntaxKind.StaticKeyword);

/** Whether two methods are overloads of one. */
const isSame = (one: Method, other: Method): boolean =>
  one.name.getText() === other.name.getText() && isStatic(one) === isStatic(other);

const isMadeHere = (type: ts.TypeNode | undefined): boolean =>
  type !== undefined &&
  (ts.isUnionTypeNode(type)
    ? type.types.every(isMadeHere)
    : ts.isTypeReferenceNode(type) && MADE_HERE.includes(type.typeName.getText()));

const ANY = factory.createKeywordTypeNode(ts.SyntaxKind.AnyKeyword);

/** A program can also pass such an object back as the result of an asynchronous callback. */
function comparableParameterType(type: ts.TypeNode | undefined): ts.TypeNode | undefined {
  if (isMadeHere(type)) return ANY;
  if (type === undefined || !ts.isFunctionTypeNode(type) || !ts.isTypeReferenceNode(type.type)) return type;
  const { typeName, typeArguments } = type.type;
  if (typeName.getText() !== 'Promise' || !isMadeHere(typeArguments?.[0])) return type;
  const result = factory.createTypeReferenceNode('Promise', [ANY]);
  return factory.updateFunctionTypeNode(type, type.typeParameters, type.parameters, result);
}

/** The parameters of a function that programs call. */
const comparableParameters = ({ parameters }: ts.SignatureDeclaration): ts.ParameterDeclaration[] =>
  parameters.map((one) => {
    const type = comparableParameterType(one.type);
    return factory.updateParameterDeclaration(
      one,
      one.modifiers,
      one.dotDotDotToken,
      one.name,
      one.questionToken,
      type,
      undefined,
    );
  });

function functionType(overloads: readonly Method[]): ts.TypeNode {
  const [{ typeParameters, type }] = overloads;
  if (overloads.length === 1)
    return factory.createFunctionTypeNode(typeParameters, comparableParameters(overloads[0]), type as ts.TypeNode);
  return factory.createTypeLiteralNode(
    overloads.map((one) => factory.createCallSignature(one.typeParameters, comparableParameters(one), one.type)),
  );
}

function comparableMembers<M extends Member>(members: readonly M[]): M[] {
  const methods = members.filter((member): member is M & Method => isMethod(member));
  return members.flatMap((member) => {
    if (member.name !== undefined && ts.isPrivateIdentifier(member.name)) return [];
    if (!isMethod(member)) return [member];
    const overloads = methods.filter((other) => isSame(other, member));
    if (overloads[0] !== member) return [];
    const type = functionType(overloads);
    const property = ts.isMethodSignature(member)
      ? factory.createPropertySignature(undefined, member.name, member.questionToken, type)
      : factory.createPropertyDeclaration(member.modifiers, member.name, member.questionToken, type, undefined);
    return [property as ts.Node as M];
  });
}

const isEmitter = ({ expression }: ts.ExpressionWithTypeArguments): boolean => expression.getText() === 'EventEmitter';

/** In place of an emitter's methods: the property `events`, which has the arguments of each event. */
function eventsOf(heritage: readonly ts.HeritageClause[] = []): ts.TypeElement[] {
  const emitter = heritage.flatMap(({ types }) => types).find(isEmitter);
  return emitter === undefined
    ? []
    : [factory.createPropertySignature(undefined, 'events', undefined, emitter.typeArguments?.[0])];
}

/** Classes that other files can name, and the tree that every probe is given. */
function publicClasses(source: ts.SourceFile): Set<string> {
  const exported = source.statements
    .filter(ts.isExportDeclaration)
    .flatMap(({ exportClause }) =>
      exportClause !== undefined && ts.isNamedExports(exportClause) ? [...exportClause.elements] : [],
    )
    .map(({ name, propertyName }) => (propertyName ?? name).text);
  return new Set([...exported, 'ZnodeTree']);
}

/**
 * Rewrites declarations so that TypeScript can compare those of two releases:
 *
 * - Methods become properties, because TypeScript compares only the parameters of those strictly.
 * - Private members, the word `protected` and the brand of `Octets` go: they would make equal types of two releases
 * different.
 * - A class that is not exported becomes empty: its members are no promise.
 * - What only the package makes is taken from every release.
 * - `call` is that of an untyped session, because two copies of a generic conditional type are never related. The
 * programs of the releases check the typed one.
 */
export function comparable(path: string, text: string): string {
  const source = ts.createSourceFile(path, text.replaceAll(/^( *)protected /gm, '$1'), ts.ScriptTarget.Latest, true);
  const classes = publicClasses(source);
  const rewrite = (node: ts.Statement): ts.Statement => {
    if (ts.isInterfaceDeclaration(node)) {
      const members = [...comparableMembers(node.members), ...eventsOf(node.heritageClauses)];
      const heritage = node.heritageClauses?.map((clause) =>
        factory.updateHeritageClause(
          clause,
          clause.types.filter((type) => !isEmitter(type)),
        ),
      );
      return factory.updateInterfaceDeclaration(
        node,
        node.modifiers,
        node.name,
        node.typeParameters,
        heritage,
        members,
      );
    }
    if (ts.isClassDeclaration(node) && node.name !== undefined) {
      const isPublic = classes.has(node.name.text);
      const [members, heritage] = isPublic ? [comparableMembers(node.members), node.heritageClauses] : [[], undefined];
      return factory.updateClassDeclaration(node, node.modifiers, node.name, node.typeParameters, heritage, members);
    }
    if (ts.isFunctionDeclaration(node)) {
      const { modifiers, name, typeParameters, type } = node;
      return factory.updateFunctionDeclaration(
        node,
        modifiers,
        undefined,
        name,
        typeParameters,
        comparableParameters(node),
        type,
        undefined,
      );
    }
    if (ts.isTypeAliasDeclaration(node) && node.name.text === 'Octets') {
      const type = factory.createKeywordTypeNode(ts.SyntaxKind.StringKeyword);
      return factory.updateTypeAliasDeclaration(node, node.modifiers, node.name, undefined, type);
    }
    if (ts.isTypeAliasDeclaration(node) && node.name.text === 'SessionCall' && ts.isConditionalTypeNode(node.type)) {
      const { modifiers, name, typeParameters, type } = node;
      return factory.updateTypeAliasDeclaration(node, modifiers, name, typeParameters, type.trueType);
    }
    return node;
  };
  const statements = source.statements.map(rewrite);
  return ts.createPrinter({ removeComments: true }).printFile(factory.updateSourceFile(source, statements));
}
