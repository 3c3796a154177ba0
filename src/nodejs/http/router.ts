import type { IncomingMessage } from 'node:http';
import { orUndefined } from '../../base/util/exceptions.ts';
import { monotonicNow } from '../../base/util/host-timers.ts';
import { LogThrottle } from '../../base/util/log-throttle.ts';
import { laterSecretText } from '../../client/session/authentication.ts';
import { Caller } from '../../operations/admin/caller.ts';
import { Turns } from '../../operations/admin/pacing.ts';
import { anyone, type HttpRejection, type Policy } from '../../operations/admin/policy.ts';
import type { ServiceHost } from '../../server/node/service.ts';
import { crossSiteRefusal, requestCredentials } from './request.ts';
import type { HttpHandler, HttpResponse } from './server.ts';

/** A request that has passed the checks of its route. */
export interface HttpExchange {
  readonly url: URL;
  readonly request: IncomingMessage;
  readonly host: ServiceHost;
  readonly caller: Caller;
  /** Aborted when the connection closes. */
  readonly signal: AbortSignal;
}

export interface Route {
  /** The path, then its aliases. */
  readonly paths: readonly string[];
  /** @default GET and HEAD */
  readonly method?: 'POST';
  readonly policy: Policy;
  /** Skips the Host and Origin checks, for probes and monitoring, which can use any host name. @default false */
  readonly isCrossSite?: boolean;
  /** Set if the options disable the route: the response to every request. */
  readonly disabled?: HttpRejection;
  /** Called for each rejected request, for the audit log. */
  refused?(exchange: HttpExchange): void;
  /** Formats the response to a rejected request. @default JSON with the field `error` */
  format?(refusal: HttpRejection): HttpResponse;
  answer(exchange: HttpExchange): Promise<HttpResponse> | HttpResponse;
}

export interface RouterOptions {
  /** Host names of this server in addition to those of the members. */
  readonly hosts: readonly string[];
  /** The schemes of the option `authProviders`. @default none */
  readonly customSchemes?: readonly string[];
  /** Whether every client port requires a client certificate. */
  needsCertificate(): boolean;
  /** The response for a path without a route. It has no access to the server. */
  missing?(path: string): HttpResponse | undefined;
}

/** The only entry point to the routes. Checks the method, the origin, the credentials and the route's policy. */
export function router(routes: readonly Route[], options: RouterOptions): HttpHandler {
  const byPath = new Map(routes.flatMap((route) => route.paths.map((path) => [path, route] as const)));
  const authFailures = new LogThrottle();
  const laterSecrets = new LogThrottle();
  const turns = new Turns();
  return async (url, request, host) => {
    const path = orUndefined(() => decodeURIComponent(url.pathname));
    if (path === undefined) return { status: 400, body: 'The path cannot be decoded.\n' };
    const route = byPath.get(path);
    const methods = route?.method === undefined ? ['GET', 'HEAD'] : [route.method];
    if (!methods.includes(request.method ?? '')) return notAllowed(methods);
    if (route === undefined) return options.missing?.(path) ?? { status: 404, body: `Not found: ${url.pathname}.\n` };

    // Health probes do not queue with other requests.
    if (route.policy !== anyone) await turns.take();
    if (request.socket.destroyed) return { status: 503, body: '' };
    const credentials = requestCredentials(request, options.customSchemes ?? []);
    const caller = new Caller(credentials, host, options.needsCertificate());
    if (caller.secretIndex) {
      const text = laterSecretText(`an HTTP request from ${caller.address}`, caller.secretIndex);
      if (laterSecrets.admits(text, monotonicNow())) host.logger('warn', text, { server: host.node.id });
    }
    const closed = new AbortController();
    const exchange: HttpExchange = { url, request, host, caller, signal: closed.signal };
    const refusal =
      (route.isCrossSite ? undefined : crossSiteRefusal(request, options.hosts, host)) ??
      route.disabled ??
      route.policy(caller, host);
    if (refusal !== undefined) {
      const { address } = caller;
      if (caller.isRejected && authFailures.admits(address, monotonicNow()))
        host.logger('warn', `the credentials of an HTTP request from ${address} were rejected`, {
          server: host.node.id,
        });
      route.refused?.(exchange);
      return (route.format ?? jsonRefusal)(refusal);
    }
    const abort = (): void => closed.abort();
    request.socket.once('close', abort);
    try {
      return await route.answer(exchange);
    } finally {
      request.socket.off('close', abort);
    }
  };
}

const jsonRefusal = ({ status, error, scheme }: HttpRejection): HttpResponse => ({
  status,
  type: 'application/json',
  body: JSON.stringify({ error, scheme }),
});

const notAllowed = (methods: readonly string[]): HttpResponse => ({
  status: 405,
  headers: { Allow: methods.join(', ') },
  body: `Allowed methods: ${methods.join(', ')}.\n`,
});
