/**
 * A value that all copies of the package share, such as those of a bundle's replica thread and of its `thread.module`.
 * They can be of different releases, so use plain data, and a new `name` whenever its shape changes.
 */
export function acrossCopies<T>(name: string, make: () => T): T {
  const key = Symbol.for(`zab-ensemble.${name}`);
  if (!Object.hasOwn(globalThis, key)) Object.defineProperty(globalThis, key, { value: make() });
  return Reflect.get(globalThis, key);
}
