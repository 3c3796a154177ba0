import { RpcChild } from '../support/children.ts';
import { type Result, type Row, whole } from './report.ts';
import { spread } from './stats.ts';
import type { TripHandlers } from './trips-process.ts';

export const trips: Row = {
  name: 'trips',
  warmth: 'The counts come from the simulator, and are the same on every machine.',
  how:
    'The one-way messages and the disk syncs that a call waits for, one after the other, in a fleet with its defaults. ' +
    'The figure is that of the messages at a follower of three voters.',
  run: async ({ cases }) => {
    const child = new RpcChild<TripHandlers>('trips', new URL('trips-process.ts', import.meta.url));
    try {
      const results: Result[] = [];
      for (const what of await child.call('calls', undefined)) {
        if (cases?.test(what) === false) continue;
        const counts = new Map(await child.call('count', what));
        const note = [...counts].map(([place, { messages, syncs }]) => `${place} ${messages} + ${syncs}`).join(', ');
        results.push({ what, unit: 'messages', value: spread([counts.get('follower')!.messages]), show: whole, note });
      }
      return results;
    } finally {
      await child.kill();
    }
  },
};
