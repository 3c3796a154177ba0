import type { EnsembleNode } from 'zab-ensemble';
import { json, Queue, SharedMap, text } from 'zab-ensemble/recipes';

const HOUR = 3_600_000;
const WITHIN = { timeout: 5000 };

/** Posts an event, and resolves to the status of the response. An event can be sent twice, with the same `id`. */
export type Send = (url: string, event: { id: string; body: string }, signal: AbortSignal) => Promise<number>;

export interface Webhooks {
  /** Sets the URL that gets a tenant's events. */
  register(tenant: string, url: string): Promise<void>;
  /** A page of tenants with their URLs. */
  tenants(after?: string): Promise<[tenant: string, url: string][]>;
  /** Resolves to false for an unknown tenant. Repeating it with the same id within an hour is safe. */
  publish(tenant: string, id: string, body: string): Promise<boolean>;
  /** Sends an event again that was given up. Resolves to false if there is none. */
  resend(tenant: string, id: string): Promise<boolean>;
  /** Runs until the node shuts down. */
  deliver(send: Send): Promise<void>;
}

/** Two tenants can choose the same id. */
const idOf = (tenant: string, id: string): string => JSON.stringify([tenant, id]);

/** Each tenant gets its events in order, and one whose receiver is down delays no other. */
export async function openWebhooks(node: EnsembleNode): Promise<Webhooks> {
  const urls = await SharedMap.open(node, '/tenants', { codec: text, ordered: true });
  const events = new Queue(node.session, '/events', { codec: json<{ id: string; body: string }>() });
  /** Another instance can have registered or changed the tenant a moment ago. */
  const urlOf = (tenant: string): Promise<string | undefined> => urls.sync(WITHIN).then(() => urls.get(tenant));
  return {
    register: (tenant, url) => urls.set(tenant, url, WITHIN),
    tenants: (after) => urls.sync(WITHIN).then(() => urls.list({ after, limit: 100 })),
    async publish(tenant, id, body) {
      if ((await urlOf(tenant)) === undefined) return false;
      await events.put({ id, body }, { orderingKey: tenant, id: idOf(tenant, id), keepId: HOUR, ...WITHIN });
      return true;
    },
    resend: (tenant, id) => events.retry(idOf(tenant, id), WITHIN),
    deliver: (send) =>
      events.work(
        async ({ value, orderingKey, signal, setAside }) => {
          const status = await send((await urlOf(orderingKey!))!, value, signal);
          if (status >= 500 || status === 408 || status === 429) throw new Error(`the receiver answered ${status}`);
          if (status >= 300) await setAside(`the receiver refused it with ${status}`);
        },
        { concurrency: 16, attempts: 20, timeout: 10_000 },
      ),
  };
}
