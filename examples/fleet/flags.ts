import { type EnsembleNode, ZabError } from 'zab-ensemble';
import { json, Schedule, SharedMap } from 'zab-ensemble/recipes';

// Feature flags and a scheduled job. service.ts gives them a node and an HTTP port, and a test a simulated node.

export interface FlagRequest {
  readonly method?: string;
  readonly url?: string;
  /** The Content-Length. */
  readonly length?: string;
  body(): Promise<string>;
}
export type Reply = [status: number, result: unknown];
export type Handler = (request: FlagRequest) => Promise<Reply>;

// A flag is on for a percentage of users. A Zod, Valibot or ArkType schema can take the place of this function.
function checkFlag(value: unknown): { percent: number } {
  const { percent } = Object(value);
  if (typeof percent === 'number' && percent >= 0 && percent <= 100) return { percent };
  throw new TypeError('percent must be a number from 0 to 100');
}

export async function openFlags(node: EnsembleNode, output: Pick<Console, 'log'>): Promise<Handler> {
  const flags = await SharedMap.open(node, '/flags', { codec: json(checkFlag) });

  // One instance at a time runs the job, and another takes over when its session expires.
  const report = new Schedule(node.session, '/jobs/report', { every: 2000 });
  report.run(({ due }) => output.log(`report ${due.toISOString()}: ${flags.size} flags`));

  async function handle({ method, url = '', length, body }: FlagRequest): Promise<Reply> {
    if (url === '/flags' && method === 'GET') return [200, Object.fromEntries(flags)];
    if (!url.startsWith('/flags/')) return [404, 'not found'];
    const key = decodeURIComponent(url.slice('/flags/'.length).split('?')[0]);
    if (method === 'GET') return flags.has(key) ? [200, flags.get(key)] : [404, 'not found']; // local, already decoded
    if (method === 'DELETE')
      return (await flags.delete(key, { timeout: 10_000 })) ? [200, 'deleted'] : [404, 'not found'];
    if (method !== 'PUT') return [405, 'use GET, PUT or DELETE'];
    if (length === undefined) return [411, 'Content-Length is required'];
    if (Number(length) > 4096) return [413, 'a flag has at most 4096 bytes'];
    await flags.set(key, JSON.parse(await body()), { timeout: 10_000 });
    return [200, 'stored']; // a quorum has it on disk, and this instance shows it
  }

  return (request) =>
    handle(request).catch((error) => [
      error instanceof ZabError && error.code !== 'BAD_ARGUMENTS' ? 503 : 400,
      String(error),
    ]);
}
