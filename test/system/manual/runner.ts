import { mkdirSync, symlinkSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { build } from 'tsup';
import ts from 'typescript';
import { freePortRanges } from '../../../examples/support/ports.ts';
import { WITH_REQUIRE } from '../../support/bundle.ts';
import { RunningChild } from '../../support/children.ts';
import { temporaryDirectory } from '../../support/directories.ts';
import { IS_THOROUGH } from '../../support/thorough.ts';

/** A program of the manual. */
export interface Example {
  /** The page and the heading above the block, as in a link. */
  readonly section: string;
  readonly code: string;
}

/** The ports that an example can print. Each is replaced by a free one. */
const PRINTED_PORTS = [2181, 2281, 2881, 2882, 2883, 2884, 2888, 3881, 3882, 3883, 3884, 3888, 7000, 8080];
/** What stands in for the directories and hosts of production. */
const STAND_INS: readonly (readonly [RegExp, string])[] = [
  [/(?<=dataDir: ')\/data|(?<=to: ')\/backups/g, '.$&'],
  [/host: '::'/g, "host: '127.0.0.1'"],
  [/discover: 'shop\.default\.svc'/g, 'discover: process.env.DISCOVER'],
  [/\b(?:shop\.internal|app\d|zk\d):2181/g, '127.0.0.1:2181'],
];
/** The installed packages that examples import. */
const PACKAGES = ['@opentelemetry', 'pino', 'prom-client', 'underscore', 'ws', 'zod'];
const TIMEOUT = 120_000;

const fromRoot = (path: string): string => join(import.meta.dirname, `../../../${path}`);

/** Why an example must not be started: it names an address or a directory that is not the test's. */
export function foreignAddresses(code: string): string[] {
  const hosts = [
    ...code.matchAll(/(?:[hH]ost: ?'|(?:connect\(|join: |discover: \[?|fetch\()'(?:http:\/\/)?)([^':]+)/g),
  ];
  const ports = [...code.matchAll(/(?:[pP]ort: ?|127\.0\.0\.1:|listen\()(\d+)/g)];
  const lists = [...code.matchAll(/:\d+,([\w.-]+):\d/g)];
  const directories = [...code.matchAll(/(?:Dir: |backups: \{ to: )'(\/[^']*)/g)];
  return [
    ...directories.map(([, path]) => path),
    ...[...hosts, ...lists].map(([, host]) => host).filter((host) => host !== '127.0.0.1'),
    ...ports.map(([, port]) => port).filter((port) => port !== '0' && !PRINTED_PORTS.includes(Number(port))),
  ];
}

/** Runs examples as a reader does: without their types, each in a plain Node.js process and a temporary directory. */
export class Runner {
  readonly #root = temporaryDirectory('manual');

  /** Bundles the sources once, which is much faster than a loader in every process. */
  async build(): Promise<void> {
    // The examples are inside this package, so they can import it by its name.
    const exports = { '.': './zab-ensemble.js', './*': './zab-ensemble-*.js' };
    writeFileSync(join(this.#root, 'package.json'), JSON.stringify({ name: 'zab-ensemble', type: 'module', exports }));
    mkdirSync(join(this.#root, 'node_modules'));
    for (const name of PACKAGES)
      symlinkSync(fromRoot(`node_modules/${name}`), join(this.#root, 'node_modules', name), 'junction');
    const entry = {
      'zab-ensemble': 'src/index.ts',
      'zab-ensemble/recipes': 'src/recipes/index.ts',
      'zab-ensemble/testing': 'src/testing/index.ts',
      'zab-ensemble/wire': 'src/io/wire/index.ts',
      worker: 'src/worker.ts',
      vitest: 'test/system/manual/vitest-shim.ts',
      main: 'test/system/manual/main.ts',
    };
    await build({
      config: false,
      entry: Object.fromEntries(Object.entries(entry).map(([name, path]) => [name.replace('/', '-'), fromRoot(path)])),
      outDir: this.#root,
      outExtension: () => ({ js: '.js' }),
      format: 'esm',
      target: 'node26',
      noExternal: [/^(?!node:)/],
      removeNodeProtocol: false,
      banner: WITH_REQUIRE,
      silent: true,
    });
  }

  directory(): string {
    return temporaryDirectory('example', { parent: this.#root });
  }

  /**
   * Resolves with the output when the example has reached its last line, or when the output matches `until`. Rejects
   * if the example throws, causes a warning or ends in another way.
   */
  async run({ section, code: printed }: Example, until?: RegExp, cwd = this.directory()): Promise<string> {
    const code = STAND_INS.reduce((text, [from, to]) => text.replace(from, to), printed);
    const foreign = foreignAddresses(code);
    if (foreign.length > 0) throw new Error(`not an address of this test: ${foreign.join(', ')}`);

    // An instance of a fleet also uses the two ports after its own.
    const free = await freePortRanges(PRINTED_PORTS.length, 3);
    const ports = Object.fromEntries(PRINTED_PORTS.map((port, i) => [port, free[i]]));
    const program = ts
      .transpile(code, { target: ts.ScriptTarget.ESNext, module: ts.ModuleKind.ESNext })
      .replace(/\b\d{4}\b/g, (digits) => String(ports[digits] ?? digits))
      // With THOROUGH=1, the package's tests run all seeds.
      .replace(/seeds: \d+/, `seeds: ${IS_THOROUGH ? 3 : 1}`)
      .replace("from 'vitest'", "from '../vitest.js'");
    writeFileSync(join(cwd, 'example.js'), program);

    const job = JSON.stringify({
      section,
      ports,
      isFragment: !/create(?:EnsembleNode|TestEnsemble|Simulation)[(<]/.test(code),
    });
    const env = { ...process.env, NODE_COMPILE_CACHE: join(this.#root, 'compiled') };
    const child = new RunningChild(process.execPath, [join(this.#root, 'main.js'), job], {
      cwd,
      env,
      timeout: TIMEOUT,
    });
    for (const stream of [child.process.stdout!, child.process.stderr!])
      stream.on('data', () => until?.test(child.output) && child.kill());
    const { code: status, signal } = await child.closed;
    const { output } = child;
    if (until === undefined ? status === 0 : until.test(output)) return output;
    throw new Error(`the example ended with ${status ?? signal}:\n${output}`);
  }
}
