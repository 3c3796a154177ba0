import { afterEach, expect, test } from 'vitest';
import { connect } from '../../../src/index.ts';
import { some } from '../../support/thorough.ts';
import { eventually } from '../../support/waiting.ts';
import { requirePackages } from './apache.ts';
import { Ledger } from './ledger.ts';
import { LOAD_PARENTS, Load } from './load.ts';
import type { ServerKind } from './move/seat.ts';
import { BETWEEN, quorumSections } from './quorum-sasl.ts';
import { QUORUM_STORES } from './quorum-tls.ts';
import { Seats, SUPER } from './seats.ts';
import { equalTrees } from './trees.ts';

const KINDS: readonly ServerKind[] = ['ours', 'apache', 'ours'];

/** What zoo.cfg says in each round of restarts: rollout, then rollback. */
const TLS = [
  { sslQuorum: false, portUnification: true },
  { sslQuorum: true, portUnification: true },
  { sslQuorum: true, portUnification: false },
  { sslQuorum: true, portUnification: true },
  { sslQuorum: false, portUnification: true },
  { sslQuorum: false, portUnification: false },
];
const SASL = [
  { enableSasl: true },
  { enableSasl: true, learnerRequireSasl: true },
  { enableSasl: true, learnerRequireSasl: true, serverRequireSasl: true },
  { enableSasl: true, learnerRequireSasl: true },
  { enableSasl: true },
  {},
].map((round) => Object.fromEntries(Object.entries(round).map(([key, value]) => [`quorum.auth.${key}`, value])));

const cleanup: (() => unknown)[] = [];
afterEach(async () => {
  for (const step of cleanup.splice(0).reverse()) await step();
});

test.each<[string, readonly Record<string, boolean>[]]>(some([['TLS', TLS]], [['SASL', SASL]]))(
  'a mixed ensemble changes to %s and back while a client works',
  async (_, rounds) => {
    requirePackages('/usr/lib/python3/dist-packages/kazoo');
    const ensemble = await Seats.make(quorumSections(BETWEEN));
    cleanup.push(() => ensemble.end());
    const { seats } = ensemble;
    for (const { id } of seats) ensemble.configure(id, QUORUM_STORES);
    await ensemble.start(KINDS);

    const clients = seats.map(({ clientPort }) => `127.0.0.1:${clientPort}`).join();
    const open = () => connect(clients, { timeout: 20_000, openTimeout: 60_000 });
    const session = await open();
    for (const path of LOAD_PARENTS) await session.create(path);
    await session.close();
    const ledger = new Ledger();
    const load = new Load('client', open, ledger.take);
    cleanup.push(() => load.close());

    for (const round of rounds) {
      for (const [i, seat] of seats.entries()) {
        await seat.stop('SIGTERM');
        ensemble.configure(seat.id, { ...QUORUM_STORES, ...round });
        await seat.start(KINDS[i]);
        await ensemble.synced();
        const wanted = ledger.acks + 20;
        await eventually('the client goes on', () => ledger.acks >= wanted);
      }
    }
    await load.pause();
    ledger.verify(await equalTrees(seats, SUPER));
    expect(seats.map((seat) => seat.kind)).toEqual(KINDS);
  },
);
