import type { Session } from '../../index.ts';
import { COMMAND_NAMES } from './help.ts';

/** The terminal reads no key, not even Ctrl-C, until the completion has ended. In ms. */
const TIMEOUT = 1000;

/** The completions of a command name or a path, and the end of the line that they replace. */
export async function complete(line: string, session: Session | undefined): Promise<[string[], string]> {
  const last = line.slice(line.lastIndexOf(' ') + 1);
  if (last === line || line === `help ${last}`) return [COMMAND_NAMES.filter((name) => name.startsWith(last)), last];
  if (!last.startsWith('/') || session === undefined) return [[], last];
  const prefix = last.slice(0, last.lastIndexOf('/'));
  try {
    const { children } = await session.getChildren(prefix || '/', { signal: AbortSignal.timeout(TIMEOUT) });
    // Without quotes, a path with a blank would be read as a shorter one.
    const paths = children.map((name) => `${prefix}/${name}`).filter((path) => !path.includes(' '));
    return [paths.filter((path) => path.startsWith(last)).sort(), last];
  } catch {
    return [[], last];
  }
}
