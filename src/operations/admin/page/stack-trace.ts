import { h } from './dom.ts';

/** The keys of the stacks that the user has opened. A refresh replaces their elements. */
const opened: Set<string> = new Set();

/** A collapsed stack, if there is one. `key` identifies the failure. */
export function stackTrace(key: string, stack: string | undefined): HTMLElement | undefined {
  if (!stack) return undefined;
  const details = h(
    'details',
    { open: opened.has(key) },
    h('summary', { class: 'soft' }, 'Stack'),
    h('pre', {}, stack),
  );
  details.addEventListener('toggle', () => (details.open ? opened.add(key) : opened.delete(key)));
  return details;
}
