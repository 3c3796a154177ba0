import { request as plainRequest } from 'node:http';
import { type RequestOptions, request as secureRequest } from 'node:https';
import { freePorts } from '../../../../examples/support/ports.ts';
import {
  createEnsembleNode,
  type EnsembleNode,
  type EnsembleNodeOptions,
  memoryStorage,
} from '../../../../src/index.ts';
import { eventually } from '../../../support/waiting.ts';

export interface Asking {
  readonly headers?: Record<string, string | string[]>;
  /** Makes it a POST. */
  readonly body?: string | Uint8Array;
  /** Makes it HTTPS. */
  readonly tls?: RequestOptions;
}

export interface Answer {
  readonly status: number;
  readonly bytes: Buffer;
  readonly text: string;
}

/** One request on a connection of its own. Unlike `fetch` it sends any header. */
export function ask(port: number, path: string, { headers = {}, body, tls }: Asking = {}): Promise<Answer> {
  const options = {
    host: '127.0.0.1',
    port,
    path,
    headers,
    method: body === undefined ? 'GET' : 'POST',
    agent: false,
    ...tls,
  };
  return new Promise((resolve, reject) => {
    const request = (tls === undefined ? plainRequest : secureRequest)(options, async (response) => {
      const bytes = Buffer.concat(await response.toArray());
      resolve({ status: response.statusCode!, bytes, text: bytes.toString() });
    });
    request.on('error', reject).end(body);
  });
}

export const askJson = async (port: number, path: string, asking?: Asking) =>
  JSON.parse((await ask(port, path, asking)).text);

export const as = (authorization: string | string[] | undefined): Asking =>
  authorization === undefined ? {} : { headers: { authorization } };

export interface Server {
  readonly node: EnsembleNode;
  readonly port: number;
  readonly clients: string;
  readonly log: string[];
  readonly audit: string[];
}

export type ServerOptions = Partial<Omit<EnsembleNodeOptions, 'admin'>> & {
  admin?: Partial<EnsembleNodeOptions['admin']>;
};

const started: EnsembleNode[] = [];

/** A standalone server with an admin port, and a client port unless it has a secure one. */
export async function startServer({ admin, ...options }: ServerOptions = {}): Promise<Server> {
  const [port, clientPort] = await freePorts(2);
  const [log, audit]: string[][] = [[], []];
  const node = createEnsembleNode({
    id: 1,
    servers: [{ id: 1, host: '127.0.0.1', quorumPort: 1, electionPort: 2 }],
    standalone: true,
    ...(options.dataDir === undefined && { storage: memoryStorage() }),
    ...(options.clientTls === undefined
      ? { clientPort, clientHost: '127.0.0.1' }
      : { secureClientPort: clientPort, secureClientHost: '127.0.0.1' }),
    logger: (level, text) => log.push(`${level} ${text}`),
    audit: (line) => audit.push(line),
    admin: { port, ...admin },
    ...options,
  });
  started.push(node);
  await node.start();
  await eventually('the admin port', () => log.some((line) => line.startsWith('info admin server on')));
  return { node, port, clients: `127.0.0.1:${clientPort}`, log, audit };
}

export const stopServers = (): Promise<unknown> => Promise.all(started.splice(0).map((node) => node.stop()));
