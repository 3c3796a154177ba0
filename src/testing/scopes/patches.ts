type AnyFunction = (...args: unknown[]) => unknown;

interface Patch {
  readonly owner: object;
  readonly key: string;
  readonly value: unknown;
  /** Undefined if the property was inherited. */
  readonly original: PropertyDescriptor | undefined;
}

const isInPlace = ({ owner, key, value }: Patch): boolean => Reflect.get(owner, key) === value;

/** Replaced properties of shared objects. A test's spies and fake timers can replace the same ones at any time. */
export class Patches {
  readonly #patches: Patch[] = [];

  /** Replaces a property, unless its replacement is still in place. */
  replace(owner: object, key: string, replacement: (original: AnyFunction) => unknown): void {
    if (this.#patches.some((patch) => patch.owner === owner && patch.key === key && isInPlace(patch))) return;
    const original = Object.getOwnPropertyDescriptor(owner, key);
    const value = replacement(Reflect.get(owner, key));
    const enumerable = original?.enumerable ?? false;
    // A frozen object stays as it is.
    if (Reflect.defineProperty(owner, key, { value, enumerable, writable: true, configurable: true }))
      this.#patches.push({ owner, key, value, original });
  }

  /** Intercepts the calls of a method. Its properties, such as those of a spy, stay visible. */
  intercept(
    owner: object,
    key: string,
    call: (original: () => unknown, args: unknown[], self: unknown) => unknown,
  ): void {
    const interceptedCall = (target: AnyFunction, self: unknown, args: unknown[]): unknown =>
      call(() => Reflect.apply(target, self, args), args, self);
    const handler = { apply: interceptedCall };
    if (typeof Reflect.get(owner, key) === 'function') this.replace(owner, key, (method) => new Proxy(method, handler));
  }

  /** Restores every property that nobody else has replaced since. */
  restore(): void {
    for (const patch of this.#patches.splice(0).reverse()) {
      const { owner, key, original } = patch;
      if (!isInPlace(patch)) continue;
      if (original === undefined) Reflect.deleteProperty(owner, key);
      else Reflect.defineProperty(owner, key, original);
    }
  }
}
