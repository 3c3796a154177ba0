/**
 * A value that all copies of the package share. A process has two when it loads the package both as an ES module and as
 * CommonJS. The copies can be of different releases, so use plain data, and a new `name` whenever its shape changes.
 */
export function acrossCopies<T>(name: string, make: () => T): T {
  const key = Symbol.for(`zab-ensemble.${name}`);
  if (!Object.hasOwn(globalThis, key)) Object.defineProperty(globalThis, key, { value: make() });
  return Reflect.get(globalThis, key);
}
