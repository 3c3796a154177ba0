import { syncBuiltinESMExports } from 'node:module';
import { onTestFinished } from 'vitest';

/* Makes this process resemble another system until the end of the test. */

export function emulatePlatform(value: NodeJS.Platform): void {
  const { platform } = process;
  Object.defineProperty(process, 'platform', { value });
  onTestFinished(() => void Object.defineProperty(process, 'platform', { value: platform }));
}

// biome-ignore lint/suspicious/noExplicitAny: Node.js overloads these functions, and a wrapper handles one signature.
type AnyFunction = (this: any, ...args: any[]) => unknown;

/** Replaces a function of a built-in module or class, also for those who have imported it by name. */
export function intercept<T extends object>(owner: T, name: keyof T, wrap: (real: AnyFunction) => AnyFunction): void {
  const real = owner[name];
  const set = (value: unknown): void => {
    Object.assign(owner, { [name]: value });
    syncBuiltinESMExports();
  };
  set(wrap(real as AnyFunction));
  onTestFinished(() => set(real));
}

export const systemError = (code: string): Error => Object.assign(new Error(code), { code });
