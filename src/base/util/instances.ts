import { orUndefined } from './exceptions.ts';

/* What an instance of a class holds besides its enumerable fields. */

interface ClassTraits {
  readonly getters: readonly string[];
  readonly hasPrivateFields: boolean;
}

/** Only its source shows the private fields of a class. TypeScript and esbuild can compile them into helper calls. */
const PRIVATE_FIELD = /\bthis\.#[\w$]+(?![\w$(])|__classPrivateField[GS]et|__private[GS]et/;

const classes = new WeakMap<object, ClassTraits>();

function traitsOf(prototype: object | null): ClassTraits {
  // The second test also finds the `Object.prototype` of another realm.
  if (prototype === null || Object.getPrototypeOf(prototype) === null) return { getters: [], hasPrivateFields: false };
  return classes.getOrInsertComputed(prototype, () => {
    const inherited = traitsOf(Object.getPrototypeOf(prototype));
    const members = Object.entries(Object.getOwnPropertyDescriptors(prototype));
    const source = orUndefined(() => Function.prototype.toString.call(prototype.constructor)) ?? '';
    return {
      getters: [...inherited.getters, ...members.flatMap(([name, { get }]) => (get === undefined ? [] : name))],
      hasPrivateFields: inherited.hasPrivateFields || PRIVATE_FIELD.test(source),
    };
  });
}

export const hasPrivateFields = (value: object): boolean => traitsOf(Object.getPrototypeOf(value)).hasPrivateFields;

/** What the getters of its class return. One that throws counts as undefined. */
export const gottenFrom = (value: object): unknown[] =>
  traitsOf(Object.getPrototypeOf(value)).getters.map((name) => orUndefined(() => Reflect.get(value, name)));
