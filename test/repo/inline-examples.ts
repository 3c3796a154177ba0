import { join } from 'node:path';
import ts from 'typescript';
import { compilerHosts } from '../support/compiler-host.ts';
import { listFiles, readText, root } from './files.ts';

/* Compiles the options that a sentence, a table or a doc comment shows between backticks. */

/** Code between backticks. */
export interface Span {
  readonly path: string;
  readonly code: string;
  /** The type of the option in whose doc comment it stands. */
  readonly of?: string;
}

const ENTRIES = ['src/index.ts', 'src/recipes/index.ts', 'src/testing/index.ts'];
/** The compiler's codes for a variable that is not declared, which an example may use. */
const UNDECLARED = [2304, 2552, 2591, 2593, 18004];

const parse = (path: string, text: string): ts.SourceFile =>
  ts.createSourceFile(path, text, ts.ScriptTarget.Latest, true);
const moduleOf = (path: string): string => `import('./${path}')`;
const codeIn = (text: string): string[] => [...text.matchAll(/`([^`]+)`/g)].map(([, code]) => code);

const sources = listFiles()
  .filter((path) => /^src\/(?!zab\/|tree\/|cli\/|operations\/|server\/).*\.ts$/.test(path))
  .map((path) => parse(path, readText(path)));

/** The properties of every interface of options, each with an expression for its type. */
const options = sources.flatMap(({ fileName, statements }) =>
  statements
    .filter(ts.isInterfaceDeclaration)
    .filter(
      ({ modifiers, name }) => modifiers && (/^src\/(?:api|seams)\//.test(fileName) || /Options$/.test(name.text)),
    )
    .flatMap(({ name, typeParameters, members }) => {
      const owner = `${moduleOf(fileName)}.${name.text}${typeParameters ? `<${typeParameters.map(() => 'any')}>` : ''}`;
      const within = (owner: string, members: readonly ts.TypeElement[]): Option[] =>
        members.filter(ts.isPropertySignature).flatMap((node) => {
          const type = `${owner}['${node.name.getText()}']`;
          const choices = node.type && ts.isUnionTypeNode(node.type) ? node.type.types : [node.type];
          const nested = choices.flatMap((one) => (one && ts.isTypeLiteralNode(one) ? one.members : []));
          return [{ node, type }, ...within(`Extract<${type}, object>`, nested)];
        });
      return within(owner, members);
    }),
);

interface Option {
  readonly node: ts.PropertySignature;
  readonly type: string;
}

export const spansOfPage = (path: string, text: string): Span[] =>
  text
    .replaceAll(/^```.*?^```$/gms, '')
    .split('\n')
    .flatMap(codeIn)
    .map((code) => ({ path, code: code.replaceAll('\\|', '|') }));

/** The spans in the doc comments of the library's public layers. */
export function spansOfComments(): Span[] {
  const owners = new Map(options.map(({ node, type }) => [node as ts.Node, type]));
  const visit = (node: ts.Node): Span[] => [
    ...((node as { jsDoc?: ts.JSDoc[] }).jsDoc ?? [])
      .flatMap((doc) => codeIn(doc.getText().replaceAll(/\n\s*\* ?/g, ' ')))
      .map((code) => ({ path: node.getSourceFile().fileName, code, of: owners.get(node) })),
    ...children(node).flatMap(visit),
  ];
  return sources.flatMap(visit);
}

function children(node: ts.Node): ts.Node[] {
  const all: ts.Node[] = [];
  node.forEachChild((child) => void all.push(child));
  return all;
}

/** The expression that a span is, if any. `name: value` counts as an object. */
function expressionOf(code: string): ts.Expression | undefined {
  const source = parse('span.ts', /^[a-z]\w*: /.test(code) ? `({ ${code} })` : `(${code})`);
  const { parseDiagnostics } = source as unknown as { parseDiagnostics: unknown[] };
  const [statement] = source.statements;
  if (parseDiagnostics.length > 0 || !ts.isExpressionStatement(statement)) return undefined;
  return ts.isParenthesizedExpression(statement.expression) ? statement.expression.expression : undefined;
}

/** Each claim is a list of statements, of which one must compile. */
function claimsOf({ code, of }: Span): string[][] {
  const expression = expressionOf(code);
  if (expression === undefined) return [];
  const fits = (value: string, type: string): string => `(${value}) satisfies ${type};`;
  if (of !== undefined && /^[[{]/.test(code)) return [[fits(code, of)]];

  const objects = (ts.isCallExpression(expression) ? [...expression.arguments] : [expression]).filter(
    ts.isObjectLiteralExpression,
  );
  const callee = ts.isCallExpression(expression) ? expression.expression.getText() : '';
  const entry = ENTRIES.find(
    (path) => /^\w+$/.test(callee) && new RegExp(`[{ ] ?${callee}(?:,| \\})`).test(readText(path)),
  );
  if (entry !== undefined && objects.length > 0) return [[`(await ${moduleOf(entry)}).${code};`]];
  return objects
    .flatMap(({ properties }) => properties.filter((property) => property.name !== undefined))
    .map((property) =>
      options
        .filter(({ node }) => node.name.getText() === property.name!.getText())
        .map(({ type }) =>
          fits(ts.isPropertyAssignment(property) ? property.initializer.getText() : 'unknownValue', type),
        ),
    );
}

const hostFor = compilerHosts();

/** Returns the spans that show options, and those of them that no option of the library accepts. */
export function checkSpans(spans: readonly Span[]): { checked: Span[]; refused: Span[] } {
  const claims = spans.flatMap((span) => claimsOf(span).map((statements) => ({ span, statements })));
  const lines = [...new Set(claims.flatMap(({ statements }) => statements))];
  const { config } = ts.readConfigFile(join(root, 'tsconfig.json'), ts.sys.readFile);
  const { options } = ts.parseJsonConfigFileContent(config, ts.sys, root);
  const path = join(root, 'spans.ts');
  const program = ts.createProgram(
    [path],
    options,
    hostFor(options, new Map([[path, `${lines.join('\n')}\nexport declare const module: any;`]])),
  );
  const source = program.getSourceFile(path)!;
  const failing = new Set(
    [...program.getSyntacticDiagnostics(source), ...program.getSemanticDiagnostics(source)]
      .filter(({ code }) => !UNDECLARED.includes(code))
      .map(({ start }) => lines[source.getLineAndCharacterOfPosition(start!).line]),
  );
  const spansOf = (some: typeof claims): Span[] => [...new Set(some.map(({ span }) => span))];
  const refused = claims.filter(({ statements }) => statements.every((line) => failing.has(line)));
  return { checked: spansOf(claims), refused: spansOf(refused) };
}
