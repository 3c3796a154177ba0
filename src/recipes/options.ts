import { badArgument, isSignal, show } from '../session/arguments.ts';
import { emitHostWarning } from '../util/host-warning.ts';

/**
 * Throws BAD_ARGUMENTS if `options` is a value that would be silently ignored, such as a number or a signal. Missing
 * options are treated as empty.
 */
export function checkedOptions<O extends object>(options: O | undefined, path?: string): O {
  if (options === undefined || options === null) return {} as O;
  if (typeof options === 'object' && !Array.isArray(options) && !isSignal(options)) return options;
  throw badArgument(`the options must be an object, not ${show(options)}`, path);
}

/** Throws BAD_ARGUMENTS for an option passed under another library's name. `names` maps those names to ours. */
export function refuseLookalikes(options: object, names: Readonly<Record<string, string>>, path?: string): void {
  for (const name in names) {
    if (name in options && !(names[name] in options))
      throw badArgument(`the option is called ${names[name]}, not ${name}`, path);
  }
}

const warned = new Set<string>();

/**
 * Warns once about each of these options that is set. Programs of earlier releases can pass them, so they are no error.
 * `advice` says what to do instead.
 */
export function warnOfIgnored(
  call: string,
  options: object | undefined,
  names: readonly string[],
  advice: string,
): void {
  for (const name of names) {
    if ((options as Readonly<Record<string, unknown>> | undefined)?.[name] === undefined) continue;
    const message = `${call} ignores the option ${name}: ${advice}`;
    if (!warned.has(message)) emitHostWarning(message);
    warned.add(message);
  }
}

/** Throws BAD_ARGUMENTS unless a recipe's first argument is a session or a kept session. */
export function checkSession(source: { readonly on: unknown }): void {
  if (typeof source?.on !== 'function') throw badArgument('the first argument must be a session');
  if ('tree' in source && 'openSession' in source)
    throw badArgument('the first argument must be a session, not a node: pass node.session');
}
