import { type ConnectOptions, connect, nodeSockets, type Session, type Sockets, ZabError } from '../../index.ts';
import { type EncryptingSockets, WITH_SECRETS, withSecrets } from '../../seams/secret-sockets.ts';

/**
 * Opens a session for a command. `connect` retries until its timeout, as a service needs. This rejects with
 * CONNECTION_LOSS as soon as every server has refused the connection or has an unknown name.
 */
export async function openSession(servers: string, options: ConnectOptions, signal?: AbortSignal): Promise<Session> {
  const { tls, ...rest } = options;
  const attempt = new AbortController();
  const cancel = (): void => attempt.abort(signal?.reason);
  if (signal?.aborted) cancel();
  signal?.addEventListener('abort', cancel);
  let failure: ZabError | undefined;
  const refused = (reasons: string): void => {
    failure ??= new ZabError('CONNECTION_LOSS', `CONNECTION_LOSS: cannot connect to ${servers} (${reasons})`);
    // The client is in the middle of a call to the sockets.
    queueMicrotask(() => attempt.abort());
  };
  const own = nodeSockets({ connectTls: tls });
  const sockets: EncryptingSockets = {
    ...reportingRefusals(own, refused),
    [WITH_SECRETS](shared) {
      const encrypted = withSecrets(own, shared);
      return { ...encrypted, ...reportingRefusals(encrypted, refused) };
    },
  };
  try {
    return await connect(servers, { ...rest, sockets, signal: attempt.signal });
  } catch (error) {
    throw failure ?? error;
  } finally {
    signal?.removeEventListener('abort', cancel);
  }
}

/** The errors which show that no server listens at an address. `localhost` can have an IPv6 address without IPv6. */
const NO_SERVER = /\bE(?:CONNREFUSED|NOTFOUND|ADDRNOTAVAIL|AFNOSUPPORT|NETUNREACH)\b/;

/** Calls `refused` when the client starts over although every name and address has failed with {@link NO_SERVER}. */
function reportingRefusals(sockets: Sockets, refused: (reasons: string) => void): Sockets {
  /** The result of the last attempt at each unresolved name and each address; empty while it is in progress. */
  const results = new Map<string, string>();
  const begin = (target: string): void => {
    const reasons = [...results.values()];
    if (results.has(target) && reasons.every((reason) => NO_SERVER.test(reason))) refused(reasons.join('; '));
    results.set(target, '');
  };
  return {
    listen: (...args) => sockets.listen(...args),
    lookup(host, done) {
      begin(host);
      sockets.lookup(host, (error, ...addresses) => {
        if (error === null) results.delete(host);
        else results.set(host, error.message);
        done(error, ...addresses);
      });
    },
    connect(host, port, handler, name) {
      const target = `${host} ${port}`;
      begin(target);
      const observer: typeof handler = {
        opened: () => handler.opened(),
        data: (chunk) => handler.data(chunk),
        ended: () => handler.ended(),
        closed(reason, fault) {
          results.set(target, reason);
          handler.closed(reason, fault);
        },
      };
      return sockets.connect(host, port, observer, name);
    },
  };
}
