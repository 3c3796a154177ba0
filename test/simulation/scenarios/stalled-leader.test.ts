import { expect, test } from 'vitest';
import { finale } from '../../../src/testing/explore/finale.ts';
import { createSimulation } from '../../../src/testing/simulator.ts';
import { Packet } from '../../../src/zab/messages.ts';

/** The protocol's time must include a stall, even if input arrives before the timer that detects it. */
test('a leader whose event loop has stalled soon detects that it has been replaced', async () => {
  const sim = createSimulation({ seed: 77, ensemble: { tickTime: 200 } });
  await sim.start();
  let pinged = 0;
  sim.addProbe({
    sent: (from, _to, _link, message) => {
      if (message.type === Packet.PING) pinged = from;
    },
  });
  for (let round = 1; round <= 4; round++) {
    const old = sim.leader!;
    pinged = 0;
    // The answers to its pings are the first thing that it sees after the stall.
    await sim.until(() => pinged === old);
    sim.pause(old, 6000);
    await sim.advance(6000);
    // Reached: the others have continued without it.
    expect(sim.leader).not.toBe(old);
    expect(sim.node(old).role).toBe('leading');
    await sim.until(() => sim.serves(old, sim.leader!), 2000);
  }
  await finale(sim);
});
