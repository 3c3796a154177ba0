import { badArgument, isSignal, show } from '../session/arguments.ts';

/**
 * Throws BAD_ARGUMENTS for a value in place of options that would be ignored, such as a number or a
 * signal. Missing options are empty.
 */
export function checkedOptions<O extends object>(options: O | undefined, path?: string): O {
  if (options === undefined || options === null) return {} as O;
  if (typeof options === 'object' && !Array.isArray(options) && !isSignal(options)) return options;
  throw badArgument(`the options must be an object, not ${show(options)}`, path);
}

/** Throws BAD_ARGUMENTS for an option under the name that another library has for it. `names` maps those to ours. */
export function refuseLookalikes(options: object, names: Readonly<Record<string, string>>, path?: string): void {
  for (const name in names) {
    if (name in options && !(names[name] in options))
      throw badArgument(`the option is called ${names[name]}, not ${name}`, path);
  }
}
