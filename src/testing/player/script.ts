import { Player } from './player.ts';
import { Timeline } from './timeline.ts';
import { TraceList } from './trace-list.ts';

const sourceOf = (part: { toString(): string }): string => part.toString().replaceAll('</', '<\\/');

/**
 * The script of the player's page. The build replaces it with its value, because an application's bundler could
 * rewrite the classes to use helpers that the page lacks. `__name` is such a helper, which tsx inserts.
 */
export const PLAYER_SCRIPT: string = `const __name = (named) => named;
const parts = { Timeline: ${sourceOf(Timeline)}, TraceList: ${sourceOf(TraceList)} };
new (${sourceOf(Player)})(window, JSON.parse(document.getElementById('run').textContent), parts);`;
