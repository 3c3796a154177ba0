import { readFile } from 'node:fs/promises';
import type { IncomingMessage } from 'node:http';
import { LongRequests } from '../../admin/pacing.ts';
import type { PageArchive } from '../../admin/page-archive.ts';
import { PageError } from '../../admin/page-error.ts';
import { overview, sessions, watches } from '../../admin/page-server.ts';
import { PageTree } from '../../admin/page-tree.ts';
import { clients, everybody, operators, type Policy } from '../../admin/policy.ts';
import { ZabError } from '../../model/errors.ts';
import { askMember } from './members.ts';
import type { Exchange, Route } from './router.ts';
import { bodyOf, type HttpAnswer } from './server.ts';

/** The page's files. */
const FILES: readonly (readonly [path: string, name: string, type: string])[] = [
  ['/', 'index.html', 'text/html; charset=utf-8'],
  ['/app.js', 'app.js', 'text/javascript; charset=utf-8'],
  ['/style.css', 'style.css', 'text/css; charset=utf-8'],
];

/** Where the build puts them, seen from there and from the source. */
const FOLDER = new URL(import.meta.url.endsWith('.ts') ? '../../../dist/page/' : './page/', import.meta.url);

/** Nothing from elsewhere is loaded, and no other page may show this one. */
const CONTENT_POLICY =
  "default-src 'self'; img-src 'self' data:; style-src 'self' 'unsafe-inline'; frame-ancestors 'none'";

/** The longest request for a change, bytes: the largest data that the page shows, in base64, and an ACL. */
const MAX_CHANGE = 2 << 20;

const READ_ONLY = 'This page only reads: admin.page.changes.enabled (option admin.pageChanges) lets it write.';

/** The page for a browser, and what it asks for. */
export function pageRoutes(archive: PageArchive | undefined, takesChanges: boolean): Route[] {
  const tree = new PageTree(archive, takesChanges);
  const queue = new LongRequests();
  const queued = (exchange: Exchange, work: () => Promise<unknown>): Promise<unknown> => {
    if (queue.isFull)
      throw new PageError(429, 'Too many requests for the past and searches are waiting. Try again later.');
    return queue
      .run(work, exchange.signal)
      .catch((error: unknown) => Promise.reject(withoutFileNames(error, exchange)));
  };
  const znode = (exchange: Exchange): Promise<unknown> =>
    exchange.url.searchParams.has('at') ? queued(exchange, () => tree.znode(exchange)) : tree.znode(exchange);
  return [
    ...FILES.map(fileRoute),
    apiRoute('overview', clients, ({ host, caller }) => overview(host, caller, archive !== undefined, askMember)),
    apiRoute('sessions', operators('dump'), ({ host, caller }) => sessions(host, caller)),
    apiRoute('watches', operators('wchp'), ({ host, caller }) => watches(host, caller)),
    apiRoute('znode', clients, znode),
    apiRoute('search', clients, (exchange) => queued(exchange, () => tree.search(exchange))),
    apiRoute('history', clients, (exchange) => queued(exchange, () => tree.history(exchange))),
    apiRoute('beginning', clients, (exchange) =>
      queued(exchange, async () => ({ time: (await archive?.beginning()) ?? null })),
    ),
    {
      ...apiRoute('change', clients, async (exchange) => tree.change(await readJson(exchange.request), exchange)),
      method: 'POST',
      disabled: takesChanges ? undefined : { status: 403, error: READ_ONLY },
    },
  ];
}

/** Errors of the archive name the data directory, which is a part of the configuration. */
function withoutFileNames(error: unknown, { caller, host }: Exchange): unknown {
  if (!(error instanceof ZabError) || operators('conf')(caller, host) === undefined) return error;
  return new PageError(400, `The files of this server cannot show this path or time (${error.code}).`);
}

const fileRoute = ([path, name, type]: (typeof FILES)[number]): Route => ({
  paths: [path],
  policy: everybody,
  isCrossSite: true,
  answer: async () => ({
    type,
    headers: { 'Content-Security-Policy': CONTENT_POLICY },
    body: await readFile(new URL(name, FOLDER)),
  }),
});

const apiRoute = (name: string, policy: Policy, answer: (exchange: Exchange) => unknown): Route => ({
  paths: [`/api/${name}`],
  policy,
  answer: async (exchange) => {
    try {
      return json(200, await answer(exchange));
    } catch (error) {
      if (error instanceof PageError) return json(error.status, { error: error.message, znode: error.znode });
      if (error instanceof ZabError) return json(400, { error: error.message });
      throw error;
    }
  },
});

const json = (status: number, value: unknown): HttpAnswer => ({
  status,
  type: 'application/json',
  body: JSON.stringify(value ?? null),
});

/** A form of another site cannot send this type, and a script of one would have to ask first. */
async function readJson(request: IncomingMessage): Promise<unknown> {
  if (!/^application\/json\s*(?:;|$)/i.test(request.headers['content-type'] ?? ''))
    throw new PageError(415, 'The type must be application/json.');
  const pieces: Uint8Array[] = [];
  let size = 0;
  for await (const piece of bodyOf(request)) {
    size += piece.length;
    if (size > MAX_CHANGE) throw new PageError(413, `A change may have ${MAX_CHANGE} bytes.`);
    pieces.push(piece);
  }
  try {
    return JSON.parse(Buffer.concat(pieces).toString());
  } catch {
    throw new PageError(400, 'This is no JSON.');
  }
}
