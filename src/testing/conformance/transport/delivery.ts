import type { QuorumMessage } from '../../../zab/messages.ts';
import { check, same } from '../conformance.ts';
import type { TransportBench } from './bench.ts';
import { type Item, itemDifference, itemsOf, nameOf } from './compare.ts';
import type { LinkLog, Station } from './kit.ts';
import { leaders } from './samples.ts';

/* These functions wait for what a transport must deliver. */

/** Compares `got` with the items of `sent` from `start` on. */
function checkItems(to: LinkLog, got: readonly Item[], sent: readonly Item[], start: number): void {
  for (const [i, item] of got.entries()) {
    const expected = sent[start + i];
    if (expected === undefined) throw new Error(`${to.name}: an extra ${nameOf(item)} arrived`);
    const wrong = itemDifference(item, expected);
    if (wrong !== undefined)
      throw new Error(
        `${to.name}: message ${start + i} (${nameOf(expected)}) was lost, overtaken or changed: ${wrong}`,
      );
  }
}

/** Checks that what has arrived is a prefix of what was sent. */
export function checkPrefix(sent: readonly QuorumMessage[], to: LinkLog): void {
  checkItems(to, itemsOf(to.got), itemsOf(sent), 0);
}

/** Waits until everything that `from` has sent has drained, and has arrived once, unchanged and in order. */
export async function delivered(bench: TransportBench, from: LinkLog, to: LinkLog): Promise<void> {
  const sent = itemsOf(from.sent);
  // Each step has its own timeout, because a network can be slow.
  for (let messages = 0, items = 0; items < sent.length;) {
    const what = `message ${items} (${nameOf(sent[items])})`;
    await bench.until(() => to.got.length > messages || to.ends.length > 0, `${to.name}: ${what} has arrived`);
    check(to.got.length > messages, `${to.name} closed before ${what}: ${to.ends[0]}`);
    const fresh = itemsOf(to.got.slice(messages));
    checkItems(to, fresh, sent, items);
    messages = to.got.length;
    items += fresh.length;
  }
  await bench.until(() => !from.awaitsDrain, `${from.name}: drained has followed the last send`);
  await bench.turn();
  // A transport that reuses a buffer changes messages that it has already delivered.
  checkItems(to, itemsOf(to.got), sent, 0);
  if (from.link.bytesSent !== undefined && to.link.bytesReceived !== undefined)
    same(to.link.bytesReceived, from.link.bytesSent, `${to.name}: bytesReceived`);
}

/** Sends the messages in one turn, and waits until they are {@link delivered}. */
export function carries(
  bench: TransportBench,
  from: LinkLog,
  to: LinkLog,
  messages: readonly QuorumMessage[],
): Promise<void> {
  for (const message of messages) from.send(message);
  return delivered(bench, from, to);
}

/** Waits for the vote for `leader`. Earlier votes can be missing or repeated, but must be in ascending order. */
export async function newest(bench: TransportBench, to: Station, from: number, leader: number): Promise<void> {
  await bench.until(
    () => leaders(to.from(from)).includes(leader),
    `the vote for ${leader} from server ${from} has arrived at ${to.self.id}`,
  );
  const seen = leaders(to.from(from));
  check(
    seen.every((one, i) => i === 0 || one >= seen[i - 1]),
    `votes in the order ${seen.join(', ')}`,
  );
  same(seen.at(-1), leader, 'the last vote');
}

export async function bothUp(bench: TransportBench, a: Station, b: Station): Promise<void> {
  await bench.until(() => a.isUp(b.self.id) && b.isUp(a.self.id), 'the election link is up on both sides');
  await bench.until(
    () => a.ups.includes(`${b.self.id} up`) && b.ups.includes(`${a.self.id} up`),
    'both sides have reported the link as up',
  );
}

/** Waits for the election link of two servers, and checks that it stays up during `action`. */
export async function staysUp(bench: TransportBench, a: Station, b: Station, action: () => unknown): Promise<void> {
  await bothUp(bench, a, b);
  await bench.settle();
  const before = [a.ups.length, b.ups.length];
  await action();
  await bench.settle();
  check(
    a.isUp(b.self.id) &&
      !a.ups.includes(`${b.self.id} down`, before[0]) &&
      !b.ups.includes(`${a.self.id} down`, before[1]),
    `the election link between ${a.self.id} and ${b.self.id} went down`,
  );
}
