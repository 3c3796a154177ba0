/**
 * Sets the name of an error class before any instance exists. An engine writes the first line of a stack while the
 * error is constructed, when it has no own fields yet.
 */
export function setErrorName(type: { readonly prototype: Error }, name: string): void {
  Object.defineProperty(type.prototype, 'name', { value: name, writable: true, configurable: true });
}
