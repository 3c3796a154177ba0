import type { FleetOptions } from '../../src/index.ts';

/** Starts an instance until it says why it waits for more than a watch of its store. Undefined if it starts. */
export async function waitReason(
  start: (options: Pick<FleetOptions, 'logger' | 'signal'>) => Promise<AsyncDisposable>,
): Promise<string | undefined> {
  const said = new AbortController();
  const logger = (_level: string, text: string): void => {
    if (text.includes('is waiting to start') && !text.includes('watching the store')) said.abort(text);
  };
  try {
    await using _ = await start({ logger, signal: said.signal });
    return undefined;
  } catch (error) {
    if (!said.signal.aborted) throw error;
    return said.signal.reason;
  }
}
