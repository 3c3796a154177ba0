import { answerCalls } from '../../examples/support/processes.ts';
import { CALLS } from './trip-calls.ts';
import { countTrips, PLACES, type Place, type Trips } from './trip-counts.ts';

/* The simulations of the row `trips`. */

const handlers = {
  calls: () => Object.keys(CALLS),
  async count(call: string) {
    const counts: [Place, Trips][] = [];
    for (const place of Object.keys(PLACES) as Place[]) counts.push([place, await countTrips(CALLS[call], place)]);
    return counts;
  },
};

export type TripHandlers = typeof handlers;
answerCalls(handlers);
