import { readdirSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import ts from 'typescript';
import { describe, expect, test } from 'vitest';
import { compilerHosts } from '../../support/compiler-host.ts';
import { blocksOf } from '../../system/manual/blocks.ts';
import { root } from './project.ts';

/*
 * What the compiler tells a user who has the strictest settings. All cases are modules of one program. They exist in
 * memory at the root of the package, so they import the build by the package's name.
 */

const OPTIONS: ts.CompilerOptions = {
  strict: true,
  exactOptionalPropertyTypes: true,
  noUncheckedIndexedAccess: true,
  skipLibCheck: false,
  module: ts.ModuleKind.NodeNext,
  target: ts.ScriptTarget.ES2022,
  lib: ['lib.es2022.d.ts'],
  types: ['node'],
  allowJs: true,
  checkJs: true,
  noEmit: true,
};

const modules = new Map<string, string>();

/** Adds a module to the program, and returns its path. */
function add(code: string, extension = 'mts'): string {
  const path = join(root, `case-${modules.size}.${extension}`);
  modules.set(path, code);
  return path;
}

/** The code blocks of a page, each with the extension of its language. */
const examplesOf = (page: string): { page: string; code: string; extension: string }[] =>
  ['ts', 'js'].flatMap((language) =>
    blocksOf(page, language).map((code) => ({ page, code, extension: `m${language}` })),
  );

// The guide to threads imports this module.
modules.set(join(root, 'procedures.ts'), 'export const procedures = { next: () => {} };');

let compiled: ts.Program | undefined;
const program = (): ts.Program =>
  (compiled ??= ts.createProgram([...modules.keys()], OPTIONS, compilerHosts()(OPTIONS, modules)));

/** The errors in a file, each with the source text at which the compiler points. */
function errorsIn(path: string): { at: string; message: string }[] {
  const source = program().getSourceFile(path)!;
  return [...program().getSyntacticDiagnostics(source), ...program().getSemanticDiagnostics(source)].map(
    ({ start = 0, length = 0, messageText }) => ({
      at: source.text.slice(start, start + length),
      message: ts.flattenDiagnosticMessageText(messageText, '\n'),
    }),
  );
}

describe('the declarations', () => {
  const { exports } = JSON.parse(readFileSync(join(root, 'package.json'), 'utf8'));
  const entries = Object.keys(exports).filter((entry) => entry !== './package.json');
  const imports = entries.map((entry, i) => `export * as entry${i} from 'zab-ensemble${entry.slice(1)}';`).join('\n');
  const users = [add(imports, 'mts'), add(imports, 'cts')];
  const forms = add(readFileSync(join(root, 'test/compatibility/types/forms.ts'), 'utf8'));
  const declarations = (): ts.SourceFile[] =>
    program()
      .getSourceFiles()
      .filter(
        ({ isDeclarationFile, fileName }) =>
          isDeclarationFile && !/node_modules\/(?:@types|typescript|undici-types)\//.test(fileName),
      );

  test('of every entry point compile, as ES modules and as CommonJS, and so do those of the dependencies', () => {
    const paths = declarations().map(({ fileName }) => fileName);
    expect(paths.filter((path) => /dist\/(?:\w+\/)?index\.d\.c?ts$/.test(path))).toHaveLength(2 * entries.length);
    expect([...users, ...paths].flatMap(errorsIn)).toEqual([]);
  });

  test('accept and reject the calls of types/forms.ts', () => {
    expect(errorsIn(forms)).toEqual([]);
  });

  test('accept undefined for every optional option but the conditions of a write', () => {
    const checker = program().getTypeChecker();
    const refusing = (node: ts.Node): string[] => {
      const isOptional = (ts.isPropertySignature(node) || ts.isMethodSignature(node)) && node.questionToken;
      const refuses =
        isOptional &&
        (ts.isMethodSignature(node) ||
          !checker.isTypeAssignableTo(checker.getUndefinedType(), checker.getTypeFromTypeNode(node.type!)));
      return refuses ? [node.name.getText()] : node.getChildren().flatMap(refusing);
    };
    const options = declarations()
      .filter(({ fileName }) => !fileName.includes('node_modules'))
      .flatMap(({ statements }) => statements.filter(ts.isInterfaceDeclaration))
      // Only a class that is not exported takes `TreeOptions`.
      .filter(({ name }) => /(?:Options|Security)(?:\$\d+)?$/.test(name.text) && name.text !== 'TreeOptions');
    expect(options.length).toBeGreaterThan(100);
    expect(new Set(options.flatMap(refusing))).toEqual(new Set(['fence', 'version']));
  });
});

describe('the examples of the README', () => {
  const examples = examplesOf('README.md');
  const paths = examples.map(({ code, extension }) => add(code, extension));
  const seats = examples.find(({ code }) => code.includes('takeSeat'))!.code;

  test('compile', () => {
    expect(paths.length).toBeGreaterThan(2);
    expect(paths.flatMap(errorsIn)).toEqual([]);
  });

  // The result of an untyped call is `unknown`, so the last case also requires the type that the procedure returns.
  test.for([
    ['a misspelt name', add(seats.replace("call('takeSeat'", "call('takeSaet'")), "'takeSaet'"],
    ['a wrong argument', add(seats.replace("'takeSeat', 'user-7'", "'takeSeat', 7")), '7'],
    [
      'a misused result',
      add(`${seats.replace('{ zxid }', '{ zxid, result }')}result satisfies undefined;\nresult.length;`),
      'result',
    ],
  ])('do not compile with %s', ([, path, at]) => {
    expect(errorsIn(path)).toMatchObject([{ at }]);
  });
});

describe('an example that calls a procedure compiles, but not with a misspelt name:', () => {
  const CALL = /(?<=\.call(?:<.+>)?\()'\w+'/;
  const cases = readdirSync(join(root, 'docs'), { recursive: true, encoding: 'utf8' })
    .filter((page) => page.endsWith('.md') && !page.startsWith('api'))
    .flatMap((page) => examplesOf(`docs/${page}`))
    .filter(({ code }) => CALL.test(code))
    .map(({ page, code, extension }) => [page, add(code, extension), add(code.replace(CALL, "'misspelt'"), extension)]);

  test('the manual has such examples', () => expect(cases.length).toBeGreaterThan(3));

  test.for(cases)('%s', ([, printed, misspelt]) => {
    expect(errorsIn(printed)).toEqual([]);
    expect(errorsIn(misspelt).map(({ at }) => at)).toContain("'misspelt'");
  });
});

describe('the message about a wrong option of createEnsembleNode', () => {
  const call = (options: string, typeArguments = ''): string =>
    add(`import { createEnsembleNode } from 'zab-ensemble';\ncreateEnsembleNode${typeArguments}(${options});`);
  const fleet = "dataDir: 'data', discover: 'app'";
  const self = "{ host: 'a', quorumPort: 1, electionPort: 2 }";

  test.for([
    ['a misspelt name', call(`{ ${fleet}, secrte: 's' }`), 'secrte', /Did you mean to write 'secret'\?$/],
    ['a wrong type', call(`{ ${fleet}, voters: '3' }`), 'voters', /'string' is not assignable to type 'number'\.$/],
    ['a wrong type in a typed node', call(`{ ${fleet}, name: 1 }`, '<{}>'), 'name', /to type 'string'\.$/],
    ['an option of another form', call(`{ ${fleet}, id: 1 }`), 'id', /'id' does not exist in type 'FleetOptions/],
    ['a nested option', call(`{ ${fleet}, backups: { to: 'b', evry: 1 } }`), 'evry', /to write 'every'\?$/],
    ['an unset variable', call(`{ join: process.env.JOIN, self: ${self} }`), 'join', /to type 'string'\.$/],
    ['a static member', call("{ dataDir: 'data', id: '1', servers: [] }"), 'id', /to type 'number'\.$/],
  ] as const)('points at it: %s', ([, path, at, text]) => {
    const errors = errorsIn(path);
    expect(errors).toEqual([{ at, message: expect.stringMatching(text) }]);
    expect(errors[0].message.length).toBeLessThan(400);
  });

  test.for([
    ['a fleet without a directory', call("{ discover: 'app' }"), /Property 'dataDir' is missing.*$/],
    ['a member without servers', call("{ dataDir: 'data', id: 1 }"), /Property 'servers' is missing.*$/],
    ['a newcomer without an address', call("{ dataDir: 'data', join: 'a:1' }"), /Property 'self' is missing.*$/],
    ['a single server with spread options', call("{ ...{ dataDir: 'data', tickTime: '1' } }"), /'tickTime'.*\n.*$/],
  ] as const)('ends with it, and blames no other: %s', ([, path, text]) => {
    const errors = errorsIn(path);
    expect(errors).toMatchObject([{ message: expect.stringMatching(text) }]);
    expect(errors[0].message.match(/is missing|does not exist|are incompatible/g)).toHaveLength(1);
  });
});
