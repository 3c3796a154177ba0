/**
 * Makes `instanceof type` true for the instances of every copy of the class. A process has two when
 * it loads the package both as an ES module and as CommonJS. Subclasses keep the ordinary check.
 */
export function brand(type: { readonly prototype: object }, name: string): void {
  const key = Symbol.for(`zab-ensemble.${name}`);
  Object.defineProperty(type.prototype, key, { value: true });
  Object.defineProperty(type, Symbol.hasInstance, {
    value(this: object, value: Readonly<Record<symbol, unknown>> | null | undefined): boolean {
      return this === type ? value?.[key] === true : Function.prototype[Symbol.hasInstance].call(this, value);
    },
  });
}
