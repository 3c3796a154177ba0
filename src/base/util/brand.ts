/**
 * Makes `instanceof type` true for the instances of every copy of the class. The replica thread of a bundle has one
 * copy, and its `thread.module` another. Subclasses keep the ordinary check.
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
