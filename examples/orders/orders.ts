import type { EnsembleNode } from 'zab-ensemble';
import { int, json, Queue, SharedMap, text } from 'zab-ensemble/recipes';

export interface Order {
  readonly item: string;
  readonly isConfirmed: boolean;
}

export interface Orders {
  readonly stock: SharedMap<number>;
  readonly orders: SharedMap<Order>;
  /** Resolves to false if the item is sold out. Repeating it with the same id is safe. */
  place(id: string, item: string): Promise<boolean>;
  /** Runs until the node shuts down. A mail can be sent again after a crash, so `send` should ignore known ids. */
  sendMails(send: (id: string) => Promise<void>): Promise<void>;
}

/** An order takes stock and queues its mail in one transaction, so no crash can separate the three. */
export async function openOrders(node: EnsembleNode): Promise<Orders> {
  const stock = await SharedMap.open(node, '/stock', { codec: int });
  const orders = await SharedMap.open(node, '/orders', { codec: json<Order>() });
  const mails = new Queue(node.session, '/mails', { codec: text });
  return {
    stock,
    orders,
    place: (id, item) =>
      orders.transaction(
        (tx) => {
          if (tx.has(id)) return true;
          const left = tx.in(stock).get(item) ?? 0;
          if (left === 0) return false;
          tx.in(stock).set(item, left - 1);
          tx.set(id, { item, isConfirmed: false });
          tx.put(mails, id);
          return true;
        },
        { timeout: 10_000 },
      ),
    sendMails: (send) =>
      mails.work(async (mail) => {
        await send(mail.value);
        await orders.transaction((tx) => {
          const order = tx.get(mail.value);
          if (order !== undefined) tx.set(mail.value, { ...order, isConfirmed: true });
          tx.done(mail);
        });
      }),
  };
}
