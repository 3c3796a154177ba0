import type * as rules from '../../recipes/rules/common.ts';
import type { RecipeMutant } from '../mutant.ts';

export const mutants: readonly RecipeMutant<keyof typeof rules>[] = [
  {
    name: 'lease: a connection counts as proof that the session lives',
    why: 'a holder at a follower that is cut off keeps a clear signal beside the next holder',
    rule: 'clearSignals',
    file: 'src/recipes/lease.ts',
    find: 'const DURATION = 1 / 2;',
    replace: 'const DURATION = 100;',
    seeds: 20,
  },
  {
    name: 'sessions: the leader answers a request without promising the timeout',
    why: 'a session whose pings are late expires while its syncs succeed',
    rule: 'resumedHolds',
    file: 'src/replica/session-tracker.ts',
    find: 'session.closing = session.promised <= now;',
    replace: 'session.closing = true;',
    seeds: 30,
  },
  {
    name: 'sessions: an in-process session is resumed with a longer timeout than the stored one',
    why: 'the next leader expires it before its holds are in doubt',
    rule: 'resumedHolds',
    file: 'src/node/sessions/sessions.ts',
    find: 'Math.min(opening.settings.timeout, stored.timeout)',
    replace: 'opening.settings.timeout',
    seeds: 30,
  },
  {
    name: 'sessions: a client resumes with a longer timeout than the stored one',
    why: 'the next leader expires it before its holds are in doubt',
    rule: 'resumedHolds',
    file: 'src/client-port/client-sessions.ts',
    find: 'Math.min(timeout, this.#replica.control.tree.sessions.get(id)?.timeout ?? timeout)',
    replace: 'timeout',
    seeds: 30,
  },
  {
    name: 'cleanup: it is awaited for as long as it takes',
    why: 'a shutdown without a quorum never ends',
    rule: 'shutdown',
    file: 'src/recipes/cleanup.ts',
    find: 'limit - clock.now(), () => resolve())',
    replace: 'limit - clock.now(), () => {})',
    seeds: 50,
  },
];
