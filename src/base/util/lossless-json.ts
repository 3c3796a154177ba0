import { orUndefined } from './exceptions.ts';
import { gottenFrom, hasPrivateFields } from './instances.ts';
import { MAX_JSON_DEPTH } from './json.ts';
import { WalkGuard } from './walk-guard.ts';

/*
 * `JSON.stringify` never fails for what it cannot represent: it writes `null` or `{}`, or nothing. So a value must
 * consist of strings, finite numbers, booleans, null, arrays, and objects that keep their content in enumerable
 * properties. An object with `toJSON`, such as a `Date`, counts as what that returns. An undefined property is omitted,
 * which no reader can tell.
 */

/** What is wrong with a part of a value, and the keys that lead to it. */
interface Loss {
  readonly what: string;
  readonly keys: (string | number)[];
}

const SHOWN_KEYS = 8;

const lost = (what: string, advice: string): Loss => ({
  what: `is ${what}, which JSON would lose: ${advice}`,
  keys: [],
});

interface JsonWalk {
  readonly guard: WalkGuard;
  /** The length that the JSON may have, less the least that the visited parts take. */
  room: number;
}

/** Throws a TypeError for a value that JSON would not preserve, or whose strings and parts alone exceed `room`. */
export function losslessJson(value: unknown, room = Number.POSITIVE_INFINITY): string {
  const walk = { guard: new WalkGuard(), room };
  const loss = lossIn(value, walk, 0);
  if (walk.room < 0) throw new TypeError('it is far larger than a request may be (maxRequestBytes)');
  if (loss === undefined) return JSON.stringify(value);
  const { what, keys } = loss;
  const path = keys.toReversed().slice(0, SHOWN_KEYS).join('.').slice(0, 200);
  throw new TypeError(`${keys.length === 0 ? 'it' : `its property ${JSON.stringify(path)}`} ${what}`);
}

function lossIn(value: unknown, walk: JsonWalk, depth: number, isReplacement = false): Loss | undefined {
  // A `toJSON` can return a new object each time, so only the original reveals a cycle.
  const obstacle = isReplacement ? undefined : walk.guard.obstacleAt(value, depth);
  if (obstacle !== undefined) return { what: obstacle, keys: [] };
  walk.room -= typeof value === 'string' ? value.length + 1 : 1;
  if (walk.room < 0) return { what: 'is too large', keys: [] };
  if (typeof value === 'string' || typeof value === 'boolean' || value === null) return undefined;
  if (typeof value === 'number')
    return Number.isFinite(value) ? undefined : lost(String(value), 'use null or a string');
  if (value === undefined) return lost('undefined', 'use null');
  const { toJSON } = value as { readonly toJSON?: unknown };
  if (typeof toJSON === 'function' && !isReplacement && !ArrayBuffer.isView(value)) {
    const replacement: unknown = toJSON.call(value);
    return replacement === null
      ? lost(`an invalid ${classOf(value)}`, 'use null')
      : lossIn(replacement, walk, depth, true);
  }
  if (typeof value !== 'object')
    return lost(`a ${typeof value}`, typeof value === 'bigint' ? 'use String(value)' : 'omit it');
  if (depth >= MAX_JSON_DEPTH) return { what: `exceeds the limit of ${MAX_JSON_DEPTH} levels of nesting`, keys: [] };
  if (Array.isArray(value)) {
    for (let index = 0; index < value.length; index++) {
      const loss = lossIn(value[index], walk, depth + 1);
      if (loss !== undefined) return below(index, loss);
    }
    return undefined;
  }
  const ofInstance = Object.getPrototypeOf(value) === Object.prototype ? undefined : lossOfInstance(value);
  if (ofInstance !== undefined) return ofInstance;
  for (const key of Object.keys(value)) {
    const field = (value as Record<string, unknown>)[key];
    if (field === undefined) continue;
    walk.room -= key.length;
    const loss = lossIn(field, walk, depth + 1);
    if (loss !== undefined) return below(key, loss);
  }
  return undefined;
}

function below(key: string | number, loss: Loss): Loss {
  loss.keys.push(key);
  return loss;
}

const classOf = (value: object): string => value.constructor?.name ?? 'a class';

/** Undefined if the enumerable fields of an object can stand for it. */
export function lossOfInstance(value: object): Loss | undefined {
  // Every copy and version of the package `long` has this mark.
  if ('__isLong__' in value)
    return { what: 'is a Long, which would not compare as a number once it is stored: use its toString()', keys: [] };
  return hidesContent(value) ? lost(`an instance of ${classOf(value)}`, adviceFor(value)) : undefined;
}

/** Every built-in class has a tag of its own. A database row has none, nor has a class with only private fields. */
function hidesContent(value: object): boolean {
  const prototype: object | null = Object.getPrototypeOf(value);
  // This also accepts the plain objects of another realm.
  if (prototype === null || Object.getPrototypeOf(prototype) === null) return false;
  if (Object.prototype.toString.call(value) !== '[object Object]') return true;
  if (Object.keys(value).length > 0) return false;
  if (Reflect.ownKeys(value).length > 0 || hasPrivateFields(value)) return true;
  // A getter that only derives something from the absent fields returns the same for a blank instance.
  const [own, blank] = [value, Object.create(prototype)].map((one) =>
    orUndefined(() => JSON.stringify(gottenFrom(one))),
  );
  return own === undefined || own !== blank;
}

function adviceFor(value: object): string {
  if ('then' in value) return 'await it first';
  if ('byteLength' in value) return "omit it, or use Buffer.from(bytes).toString('base64')";
  if (Symbol.iterator in value) return 'use [...value] or Object.fromEntries(value)';
  return 'message' in value ? 'use error.message' : 'copy its content into a plain object, or give it a toJSON method';
}
