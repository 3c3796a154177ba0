import { createHash } from 'node:crypto';
import { readFile } from 'node:fs/promises';
import type { IncomingMessage } from 'node:http';
import { isStorageError, ZabError } from '../../base/model/errors.ts';
import { JsonLimitError, type JsonLimits, parseLimitedJson } from '../../base/util/json.ts';
import { LongRequests } from '../../operations/admin/pacing.ts';
import type { PageArchive } from '../../operations/admin/page-archive.ts';
import { sessions, watches } from '../../operations/admin/page-clients.ts';
import { PageError } from '../../operations/admin/page-error.ts';
import { overview, status } from '../../operations/admin/page-overview.ts';
import { PageTree } from '../../operations/admin/page-tree.ts';
import { anyone, clients, operators, operatorsOrInsiders, type Policy } from '../../operations/admin/policy.ts';
import { PageRecipes } from '../../operations/admin/recipes/page-recipes.ts';
import { installedFile } from '../installed-file.ts';
import { pageText } from '../package-files.ts';
import { MemberProbes } from './members.ts';
import type { HttpExchange, Route } from './router.ts';
import { bodyOf, type HttpResponse } from './server.ts';

/** The page's files. */
const FILES: readonly (readonly [path: string, name: string, type: string])[] = [
  ['/', 'index.html', 'text/html; charset=utf-8'],
  ['/app.js', 'app.js', 'text/javascript; charset=utf-8'],
  ['/style.css', 'style.css', 'text/css; charset=utf-8'],
];

/** The page loads nothing from other origins, runs no inline script but its own, and cannot be framed. */
function contentPolicy(file: string): string {
  const inline = /<script>(.*?)<\/script>/s.exec(file)?.[1].replaceAll('\r\n', '\n');
  const hash = inline === undefined ? '' : ` 'sha256-${createHash('sha256').update(inline).digest('base64')}'`;
  return `default-src 'self'; script-src 'self'${hash}; img-src 'self' data:; style-src 'self' 'unsafe-inline'; frame-ancestors 'none'`;
}

/** The maximum size of a change request, in bytes: the largest data that the page shows, in base64, plus an ACL. */
const MAX_CHANGE = 2 << 20;
/** An entry of an ACL has four values, at the third level. */
const CHANGE_LIMITS: JsonLimits = { depth: 8, values: 10_000 };

const READ_ONLY = 'This page is read-only: enable changes with admin.page.changes.enabled (option admin.pageChanges).';

/** The routes of the admin page and of its API. */
export function pageRoutes(archive: PageArchive | undefined, allowsChanges: boolean): Route[] {
  const tree = new PageTree(archive, allowsChanges);
  const recipes = new PageRecipes(allowsChanges);
  const queue = new LongRequests();
  const probes = new MemberProbes();
  const queued = (exchange: HttpExchange, work: () => Promise<unknown>): Promise<unknown> => {
    if (queue.isFull) throw new PageError(429, 'Too many long requests are queued. Try again later.');
    return queue
      .run(work, exchange.signal)
      .catch((error: unknown) => Promise.reject(withoutFileNames(error, exchange)));
  };
  const znode = (exchange: HttpExchange): Promise<unknown> =>
    exchange.url.searchParams.has('at') ? queued(exchange, () => tree.znode(exchange)) : tree.znode(exchange);
  return [
    ...FILES.map(fileRoute),
    apiRoute('status', clients, ({ host }) => status(host)),
    apiRoute('overview', clients, ({ host, caller, url }) =>
      overview(host, caller, archive, (server) => probes.query(server), url.searchParams.has('brief')),
    ),
    apiRoute('sessions', operatorsOrInsiders('dump'), ({ host, caller }) => sessions(host, caller)),
    apiRoute('watches', operatorsOrInsiders('wchp'), ({ host, caller }) => watches(host, caller)),
    apiRoute('recipes', clients, (exchange) => queued(exchange, () => recipes.list(exchange))),
    apiRoute('recipe', clients, (exchange) => queued(exchange, () => recipes.recipe(exchange))),
    apiRoute('znode', clients, znode),
    apiRoute('search', clients, (exchange) => queued(exchange, () => tree.search(exchange))),
    apiRoute('history', clients, (exchange) => queued(exchange, () => tree.history(exchange))),
    apiRoute('beginning', clients, (exchange) =>
      queued(exchange, async () => ({ time: (await archive?.beginning(exchange.signal)) ?? null, now: Date.now() })),
    ),
    {
      ...apiRoute('change', clients, async (exchange) => tree.change(await readJson(exchange.request), exchange)),
      method: 'POST',
      disabled: allowsChanges ? undefined : { status: 403, error: READ_ONLY },
    },
  ];
}

/** Archive errors contain the path of the data directory, which only callers with access to `conf` can see. */
function withoutFileNames(error: unknown, { caller, host }: HttpExchange): unknown {
  if (!(error instanceof ZabError) || isStorageError(error) || operators('conf')(caller, host) === undefined)
    return error;
  return new PageError(400, `This path or time cannot be read from the files of this server (${error.code}).`);
}

const fileRoute = ([path, name, type]: (typeof FILES)[number]): Route => ({
  paths: [path],
  policy: anyone,
  isCrossSite: true,
  answer: async () => {
    const body = await readPageFile(name);
    return { type, headers: { 'Content-Security-Policy': contentPolicy(path === '/' ? body : '') }, body };
  },
});

async function readPageFile(name: string): Promise<string> {
  const path = installedFile(`page/${name}`);
  return path === undefined ? pageText(name) : readFile(path, 'utf8');
}

const apiRoute = (name: string, policy: Policy, answer: (exchange: HttpExchange) => unknown): Route => ({
  paths: [`/api/${name}`],
  policy,
  answer: async (exchange) => {
    try {
      return json(200, await answer(exchange));
    } catch (error) {
      if (error instanceof PageError) return json(error.status, { error: error.message, znode: error.znode });
      if (error instanceof ZabError && !isStorageError(error)) return json(400, { error: error.message });
      throw error;
    }
  },
});

const json = (status: number, value: unknown): HttpResponse => ({
  status,
  type: 'application/json',
  body: JSON.stringify(value ?? null),
});

/** A cross-site form cannot send this content type, and a cross-site script would need a CORS preflight. */
async function readJson(request: IncomingMessage): Promise<unknown> {
  if (!/^application\/json\s*(?:;|$)/i.test(request.headers['content-type'] ?? ''))
    throw new PageError(415, 'The content type must be application/json.');
  const pieces: Uint8Array[] = [];
  let size = 0;
  for await (const piece of bodyOf(request)) {
    size += piece.length;
    if (size > MAX_CHANGE)
      throw new PageError(413, `A change is limited to ${MAX_CHANGE} bytes, and this one has at least ${size}.`);
    pieces.push(piece);
  }
  try {
    return parseLimitedJson(Buffer.concat(pieces).toString(), CHANGE_LIMITS);
  } catch (error) {
    if (error instanceof JsonLimitError) throw new PageError(400, `The body has ${error.excess}. Nothing was changed.`);
    throw new PageError(400, 'The body is not valid JSON.');
  }
}
