import { lookup } from 'node:dns/promises';
import { createReadStream } from 'node:fs';
import { stat } from 'node:fs/promises';
import * as http from 'node:http';
import * as https from 'node:https';
import { basename } from 'node:path';
import { json } from 'node:stream/consumers';
import { setTimeout as sleep } from 'node:timers/promises';
import { ZabError } from '../../index.ts';
import type { Output } from '../output.ts';
import { UsageError } from '../parse-options.ts';
import { mebibytes } from './text.ts';

/* Sends a backup to the leader of a running ensemble, which it finds among admin ports. */

const RETRY_DELAY = 500;
/** How long a port can stay silent before it has accepted the file, in ms. */
const ANSWER_TIMEOUT = 5000;

export interface LiveRestore {
  readonly file: string;
  /** The URLs of admin ports, separated by commas. A name stands for all its addresses. */
  readonly urls: string;
  /** The values of the header `Authorization`. */
  readonly identities: string[];
  /** How long to look for a leader, in ms. */
  readonly timeout: number;
  /** Whether the backup may name another fleet than the target's, or none. */
  readonly force: boolean;
}

interface Reply {
  readonly status: number;
  readonly body: { readonly error?: string; readonly last_zxid?: unknown };
}

export const isUrl = (place: string): boolean => /^https?:\/\//.test(place);

/** Resolves to the URL of the leader that has restored the file. Only a request that changed nothing is repeated. */
export async function restoreLive(restore: LiveRestore, output: Output): Promise<string> {
  const urls = restore.urls.split(',').map((text) => commandUrl(text, restore));
  const deadline = performance.now() + restore.timeout;
  const reasons = new Map<string, string>();
  do {
    output.progress('looking for the leader');
    for (const url of urls) {
      const addresses = await lookup(url.hostname.replace(/^\[|\]$/g, ''), { all: true }).catch((error: Error) => {
        reasons.set(url.host, error.message);
        return [];
      });
      for (const { address } of addresses) {
        const { status, body } = await send(restore, url, address, output);
        if (status === 200) return url.origin;
        const reason = body.error ?? `status ${status}`;
        if (!isTransient(status, reason))
          throw new ZabError('SYSTEM_ERROR', `${url.host}: ${reason}`, status === 500 ? 'unknown' : 'not-done');
        reasons.set(`${address} port ${url.port}`, reason);
      }
    }
    await sleep(RETRY_DELAY);
  } while (performance.now() < deadline);
  const list = [...reasons].map(([where, reason]) => `\n  ${where}: ${reason}`).join('');
  throw new ZabError(
    'OPERATION_TIMEOUT',
    `nothing was restored: no leader is among these admin ports${list}`,
    'not-done',
  );
}

const isTransient = (status: number, reason: string): boolean =>
  status === 0 || status === 409 || (status === 503 && !reason.includes('is disabled'));

/** The server gets the name of the file, which can show the fleet of a backup that has no label. */
function commandUrl(text: string, { file, force }: LiveRestore): URL {
  if (!isUrl(text) || !URL.canParse(text)) throw new UsageError(`${text} is not the URL of an admin port`);
  const query = new URLSearchParams({ file: basename(file), ...(force && { force: 'true' }) });
  return new URL(`commands/restore?${query}`, text.endsWith('/') ? text : `${text}/`);
}

/** The status is 0 if the request has failed before its body was complete, and so without an effect. */
async function send({ file, identities }: LiveRestore, url: URL, address: string, output: Output): Promise<Reply> {
  const { size } = await stat(file);
  const headers = {
    Host: url.host,
    'Content-Type': 'application/octet-stream',
    'Content-Length': size,
    Authorization: identities,
  };
  const request = (url.protocol === 'https:' ? https : http).request(url, {
    method: 'POST',
    hostname: address,
    headers,
    agent: false,
    timeout: ANSWER_TIMEOUT,
  });
  const data = createReadStream(file);
  let isSent = false;
  return new Promise<Reply>((resolve, reject) => {
    let sent = 0;
    data
      .on('error', reject)
      .on('data', (piece) => output.progress(`sent ${mebibytes((sent += piece.length))} of ${mebibytes(size)}`));
    request.on('finish', () => (isSent = true)).on('timeout', () => isSent || request.destroy(new Error('no answer')));
    request.on('error', ({ message }) => {
      const unknown = `the connection failed after the upload (${message}): check which state the ensemble has`;
      resolve({ status: isSent ? 500 : 0, body: { error: isSent ? unknown : message } });
    });
    request.on('response', async (response) => {
      resolve({ status: response.statusCode as number, body: Object(await json(response).catch(() => ({}))) });
    });
    data.pipe(request);
  }).finally(() => {
    data.destroy();
    request.destroy();
  });
}
