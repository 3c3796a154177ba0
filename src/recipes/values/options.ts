import { badArgument, isSignal, show } from '../../session/arguments.ts';

/** Throws BAD_ARGUMENTS for anything but an object of options, such as a number or a signal in its place. */
export function checkedOptions<O extends object>(options: O, path?: string): O {
  if (typeof options === 'object' && options !== null && !Array.isArray(options) && !isSignal(options)) return options;
  throw badArgument(`the options must be an object, not ${show(options)}`, path);
}
