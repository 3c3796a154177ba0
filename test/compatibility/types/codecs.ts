import { expectTypeOf } from 'vitest';
import type { EnsembleNode } from '../../../src/index.ts';
import {
  type Codec,
  json,
  Queue,
  SharedMap,
  SharedValue,
  type StandardSchema,
  Topic,
  text,
} from '../../../src/recipes/index.ts';

/* `npm run check` compiles this directory. The exported functions are only compiled, never called. */

interface Plain {
  readonly id: string & { readonly brand: 'id' };
  readonly tags?: readonly string[];
  readonly extra: Record<string, unknown>;
}

interface Order {
  readonly total: number;
  readonly placed: Date;
}

type Stored = { readonly total: number; readonly placed: string };
type Limit = { readonly max: number };
type Tagged = { list?: string };
type Tree = string | Tree[] | { readonly [name: string]: Tree };

export function plainTypesStay(): void {
  expectTypeOf(json<Plain>()).toEqualTypeOf<Codec<Plain>>();
  expectTypeOf(json<Tree>()).toEqualTypeOf<Codec<Tree>>();
  expectTypeOf(json<number | null>()).toEqualTypeOf<Codec<number | null>>();
  expectTypeOf(json()).toEqualTypeOf<Codec<unknown>>();
}

export async function typesAreInferred(node: EnsembleNode): Promise<void> {
  const declared: Queue<Plain> = new Queue(node.session, '/a', { codec: json() });
  expectTypeOf((await declared.take()).value).toEqualTypeOf<Plain>();
  expectTypeOf(await SharedMap.open<Plain>(node, '/a', { codec: json() })).toEqualTypeOf<SharedMap<Plain>>();
  new SharedValue<Plain | null>(node.session, '/a', { codec: json(), initial: null });
}

export async function aDateIsReadAsAString(node: EnsembleNode, order: Order): Promise<void> {
  const map = await SharedMap.open(node, '/a', { codec: json<Order>() });
  await map.set('a', order);
  expectTypeOf(map.get('a')).toEqualTypeOf<Stored | undefined>();
  expectTypeOf(
    await map.update('a', (old = { total: 0, placed: '' }) => ({ ...old, total: 1 })),
  ).toEqualTypeOf<Stored>();

  const queue = new Queue(node.session, '/a', { codec: json<Order>() });
  await queue.put(order);
  await map.transaction((tx) => tx.put(queue, order));
  expectTypeOf((await queue.take()).value).toEqualTypeOf<Stored>();

  const topic = new Topic(node.session, '/a', { codec: json<Order>() });
  await topic.publish(order);
  await map.transaction((tx) => tx.publish(topic, order));
  // @ts-expect-error: the topic decides the type of its messages.
  await map.transaction((tx) => tx.publish(topic, 'an order'));
  for await (const message of topic.subscribe()) expectTypeOf(message.value).toEqualTypeOf<Stored>();

  const value = new SharedValue(node.session, '/a', { codec: json<Order>(), initial: order });
  expectTypeOf(await value.update((old) => old)).toEqualTypeOf<Stored>();

  // @ts-expect-error: no Date is read.
  await SharedMap.open<Order>(node, '/a', { codec: json() });
}

export function aSchemaGivesInputAndOutput({ session }: EnsembleNode, tags: StandardSchema<string[], Tagged>): void {
  const value = new SharedValue(session, '/a', { codec: json(tags), initial: {} });
  expectTypeOf(value).toEqualTypeOf<SharedValue<string[], Tagged>>();
  expectTypeOf(new Queue(session, '/a', { codec: json(tags) })).toEqualTypeOf<Queue<string[], Tagged>>();
}

export function aCodecWithOneTypeGivesIt({ session }: EnsembleNode, check: (value: unknown) => Limit): void {
  const nullable = new SharedValue(session, '/a', { codec: json<Limit | null>(), initial: null });
  expectTypeOf(nullable).toEqualTypeOf<SharedValue<Limit | null>>();
  const list = new SharedValue(session, '/a', { codec: json<string[]>(), initial: [] });
  expectTypeOf(list).toEqualTypeOf<SharedValue<string[]>>();
  const widened = new SharedValue(session, '/a', { codec: json<Limit>(), initial: null });
  expectTypeOf(widened).toEqualTypeOf<SharedValue<Limit | null>>();
  const inline = new SharedValue(session, '/a', {
    codec: { decode: (data) => text.decode(data).split(','), encode: (words) => words.join() },
    initial: [],
  });
  expectTypeOf(inline).toEqualTypeOf<SharedValue<string[]>>();
  const checked = new SharedValue(session, '/a', { codec: json(check), initial: { max: 1 } });
  expectTypeOf(checked).toEqualTypeOf<SharedValue<Limit>>();
}

export const inGenericCode = <T>(node: EnsembleNode): Queue<T> =>
  new Queue(node.session, '/a', { codec: json((value) => value as T) });
