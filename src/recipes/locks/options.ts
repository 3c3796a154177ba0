import { badArgument, isSignal, show } from '../../session/arguments.ts';

/** The options of a constructor. Throws BAD_ARGUMENTS for a value that would be ignored. */
export function checkedOptions<O extends object>(options: O | undefined): Partial<O> {
  if (options === undefined || options === null) return {};
  if (typeof options === 'object' && !Array.isArray(options) && !isSignal(options)) return options;
  throw badArgument(`the options must be an object, not ${show(options)}`);
}
