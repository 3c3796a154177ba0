import { orElse } from '../../base/util/exceptions.ts';
import { show } from '../../base/validation/values.ts';
import { badArgument } from '../../client/session/arguments.ts';
import { isCheckedJson, isPlainJson } from '../values/codecs.ts';
import { isAlike } from '../values/likeness.ts';
import { updated } from '../values/revisions.ts';
import { hasTrace, traceOf } from '../values/trace.ts';
import type { Draft } from './draft.ts';
import type { Put } from './entry-writes.ts';
import { isUnchanged } from './immutable.ts';

type AnyDraft = Draft<unknown, never>;

/** An object that `tx.get` has returned. */
interface Copy {
  readonly draft: AnyDraft;
  readonly key: string;
  readonly path: string;
  /** The data from which a schema or a check has made it. */
  readonly data: Put['data'] | undefined;
  /** Undefined once its key has got another value or none, so that the function can use it freely. */
  isChanged: (() => boolean) | undefined;
}

const isObject = (value: unknown): value is object => typeof value === 'object' && value !== null;

function watch(value: object): () => boolean {
  const trace = traceOf(value);
  return () => trace !== undefined && !hasTrace(value, trace);
}

/** The values that one run of a transaction's function has got. A change to one of them must not get lost. */
export class Copies {
  /** By path. A repeated read returns the same objects, which the function might compare. */
  readonly #current = new Map<string, unknown>();
  /** By path: the copy that `tx.set` has stored under its own key. */
  readonly #written = new Map<string, unknown>();
  readonly #copies = new Map<unknown, Copy>();
  /** By path: the data from which a schema or a check has last made a value. */
  readonly #sources = new Map<string, Put['data']>();

  get(draft: AnyDraft, key: string): unknown {
    const { layout, codec, contents } = draft.parts;
    const path = layout.entryOf(key);
    if (this.#current.has(path)) return this.#current.get(path);
    const value = draft.get(key);
    this.#current.set(path, value);
    const data = value === undefined ? undefined : this.noteSource(draft, key);
    if (!isObject(value)) return value;
    // The map's frozen value spares a trace.
    const original = isPlainJson(codec) && !draft.isWritten(key) ? contents.get(key) : undefined;
    const isChanged = original === undefined ? watch(value) : () => !isUnchanged(value, original);
    this.#copies.set(value, { draft, key, path, data, isChanged });
    return value;
  }

  /** The function has got the value of a key that exists. */
  noteSource(draft: AnyDraft, key: string): Put['data'] | undefined {
    if (!isCheckedJson(draft.parts.codec)) return undefined;
    const data = draft.dataOf(key);
    this.#sources.set(draft.parts.layout.entryOf(key), data);
    return data;
  }

  /** The data from which the function has derived the value that it stores at `path`, as far as that can be told. */
  sourceOf(path: string, value: unknown): Put['data'] | undefined {
    return this.#copies.get(value)?.data ?? this.#sources.get(path);
  }

  /** The function has stored `value` at `path`, or has deleted that entry. */
  replaced(path: string, value?: unknown): void {
    for (const earlier of [this.#current.get(path), this.#written.get(path)]) {
      const copy = this.#copies.get(earlier);
      if (copy?.path === path) copy.isChanged = undefined;
    }
    this.#current.delete(path);
    const copy = this.#copies.get(value);
    if (copy?.path === path) this.#written.set(path, value);
    else this.#written.delete(path);
    this.stored(value);
  }

  /** The function has stored `value` anywhere. If its own key has that object, only later changes can get lost. */
  stored(value: unknown): void {
    const copy = this.#copies.get(value);
    if (copy !== undefined && this.#written.get(copy.path) === value) copy.isChanged = watch(value as object);
  }

  /** Throws BAD_ARGUMENTS for a change that no write has. */
  checkStored(): void {
    for (const [value, { draft, key, path, isChanged }] of this.#copies) {
      if (!isChanged?.() || orElse(() => readsTheSame(draft, key, value), false)) continue;
      const when = this.#written.get(path) === value ? 'after its tx.set' : 'without storing it';
      const problem = `the transaction has changed the value of ${show(key)} ${when}`;
      const advice = `call tx.set(${show(key)}, value) after the change, or change a structuredClone(value)`;
      throw badArgument(`${problem}: ${advice}`, path);
    }
  }
}

/** A change that the codec does not store, such as a cache that an instance fills when it is read, loses nothing. */
function readsTheSame(draft: AnyDraft, key: string, value: unknown): boolean {
  const { codec, layout } = draft.parts;
  const after = updated(codec, () => draft.dataOf(key), value as never, layout.entryOf(key));
  return isAlike(after.value, draft.get(key));
}
