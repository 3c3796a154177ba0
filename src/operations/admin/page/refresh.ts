import { button, fill, h } from './dom.ts';
import { time } from './format.ts';

/** Reads a view that does not poll. */
export interface Refresher {
  /** Rejects if the view cannot be read, unless a later call has taken over. */
  readonly load: () => Promise<void>;
  /** Reports a failure among the controls, and leaves the view as it is. */
  readonly reload: () => void;
  /** The button, and the time at which the view was read. */
  readonly controls: readonly HTMLElement[];
}

/** Each call of `read` aborts the previous one, so that no line of scans forms at the server. */
export function refresher(signal: AbortSignal, read: (signal: AbortSignal) => Promise<void>): Refresher {
  const state = h('span', { class: 'soft', role: 'status' });
  let latest = new AbortController();
  let age = '';
  const report = (error: Error): void => fill(state, age, h('div', { class: 'bad' }, error.message));
  const load = async (): Promise<void> => {
    latest.abort();
    const own = (latest = new AbortController());
    try {
      await read(AbortSignal.any([signal, own.signal]));
    } catch (error) {
      if (own === latest) throw error;
    }
    if (own !== latest) return;
    age = `read at ${time(Date.now())}`;
    fill(state, age);
  };
  const reload = (): void => void load().catch(report);
  return { load, reload, controls: [button('Refresh', reload), state] };
}
