import { describe, expect, it } from 'vitest';
import { makeZxid } from '../../../src/base/model/zxid.ts';
import { tcpTransport } from '../../../src/io/transport/tcp.ts';
import type { ServerAddress } from '../../../src/seams/transport.ts';
import type { LinkLog, Station } from '../../../src/testing/conformance/transport/kit.ts';
import { transportConformance } from '../../../src/testing/conformance/transport/suite.ts';
import { Chance } from '../../../src/testing/time/chance.ts';
import { Packet, type QuorumMessage } from '../../../src/zab/messages.ts';
import { itConforms } from '../../support/conformance.ts';
import { start } from '../io/transport/rig.ts';
import { tcpHarness } from './contracts/simulated-harnesses.ts';
import { Rig } from './network-kit.ts';

const IDS = [1, 2, 3, 4];

function serversOf(ids: readonly number[]): ServerAddress[] {
  return ids.map((id) => ({ id, host: `host${id}`, quorumPort: 2888, electionPort: 3888 }));
}

describe('the TCP transport over simulated sockets satisfies the transport contract', () => {
  const torn = { latency: { min: 0.1, max: 5 }, tear: 1, segment: 2000, window: 30_000, bytesPerMs: 10_000 };
  const kinds = {
    'fast network whose connections break when they are cut': {
      make: async () => tcpHarness(new Rig(9, 1, { breakAfter: 300 })),
      cuts: true,
    },
    'network that fragments everything': {
      make: async () => tcpHarness(new Rig(9, 2, { ...torn, breakAfter: Infinity })),
      stalls: true,
    },
  };
  for (const [kind, { make, ...abilities }] of Object.entries(kinds))
    describe(kind, () => {
      const unused = 'cuts' in abilities ? 'stall' : 'cut';
      // The largest cases take seconds in small segments. The long tests run them on simulated and real sockets.
      const cases = transportConformance(make, abilities).filter(
        ({ name }) => !/backpressure|65,536|builds up/.test(name),
      );
      itConforms(cases, [
        `the harness has ${unused}, but the suite was not given { ${unused}s: true }`,
        'the servers of the harness do not compete for ports',
      ]);
    });
});

/** The two numbers of a message in a storm: of its link, and of itself. */
const numbersOf = (message: QuorumMessage): [number, number] =>
  'zxid' in message ? [message.zxid.high, message.zxid.low] : [0, 0];

/** Transports of four servers that dial, send and close at random, while the network has every kind of fault. */
class Storm {
  readonly rig: Rig;
  readonly chance: Chance;
  readonly stations: Station[] = [];
  /** Numbers of the links, and how many messages were sent on each: by the dialling side, by the other one. */
  readonly sent: [number, number][] = [];
  readonly dialled: LinkLog[] = [];

  constructor(seed: number) {
    this.chance = new Chance(seed, 'storm');
    this.rig = new Rig(IDS.length, seed, { loss: 0.01, window: 20_000, breakAfter: 3000, bytesPerMs: 1000 });
  }

  async open(): Promise<void> {
    for (const id of IDS) {
      const { clock } = this.rig.machines[id];
      const transport = tcpTransport({ sockets: this.rig.sockets[id] });
      const servers = serversOf(IDS);
      this.stations.push(await this.rig.kernel.keepRunning(start(transport, servers[id - 1], servers, { clock })));
    }
  }

  step(): void {
    const { chance, rig } = this;
    const [a, b] = chance.shuffle(IDS);
    const { network } = rig;
    switch (chance.below(12)) {
      case 0:
        return network.cut(a, b);
      case 1:
        return network.isolate(a);
      case 2:
      case 3:
        return network.heal(...(chance.below(2) === 0 ? [] : [a]));
      case 4:
        return void network.reset(a, b);
      case 5:
        return rig.machines[a].pause(chance.below(2000));
      case 6:
        return network.slow(a, b, { bytesPerMs: chance.between(1, 50) });
      case 7:
        return network.failLookups(`host${a}`, chance.below(1000));
      case 8:
        return this.#dial(a, b);
      default:
        for (const link of chance.shuffle(this.dialled).slice(0, 5)) this.#send(link);
    }
  }

  #dial(from: number, to: number): void {
    const log = this.stations[from - 1].dial(to);
    this.dialled.push(log);
    this.sent.push([0, 0]);
    this.#send(log);
  }

  /** Message n of link l is an ACK of zxid l.n; the other side numbers its own. */
  #send(log: LinkLog): void {
    const at = this.dialled.indexOf(log);
    for (let i = this.chance.between(1, 20); i > 0; i--) log.link.send(this.#message(at, 0));
    const other = this.#acceptedOf(at);
    if (other !== undefined) for (let i = this.chance.between(1, 20); i > 0; i--) other.link.send(this.#message(at, 1));
    if (this.chance.below(40) === 0) log.link.close('chance');
  }

  #message(link: number, side: 0 | 1): QuorumMessage {
    return { type: Packet.ACK, zxid: makeZxid(link + 1, ++this.sent[link][side]) };
  }

  #acceptedOf(link: number): LinkLog | undefined {
    return this.stations
      .flatMap(({ accepted }) => accepted)
      .find(({ got }) => got.length > 0 && numbersOf(got[0])[0] === link + 1);
  }

  /** What one side has received must be a prefix of what the other has sent. */
  check(): number {
    let messages = 0;
    const prefix = ({ got }: LinkLog, link: number, sent: number): void => {
      messages += got.length;
      expect(got.length).toBeLessThanOrEqual(sent);
      expect(got.map(numbersOf)).toEqual(got.map((_, i) => [link + 1, i + 1]));
    };
    for (const [link, log] of this.dialled.entries()) {
      prefix(log, link, this.sent[link][1]);
      const other = this.#acceptedOf(link);
      if (other !== undefined) prefix(other, link, this.sent[link][0]);
    }
    return messages;
  }

  allLinked(): boolean {
    return this.stations.every(({ open, self }) => IDS.every((id) => id === self.id || open.electionLinkUp(id)));
  }
}

describe('an ensemble of TCP transports under random faults', () => {
  async function run(seed: number): Promise<{ digest: string; messages: number }> {
    const storm = new Storm(seed);
    await storm.open();
    for (const { open } of storm.stations) open.reconnectElection();
    await storm.rig.until(() => storm.allLinked(), 'all election links', 10_000);
    for (let i = 0; i < 300; i++) {
      storm.step();
      await storm.rig.pass(storm.chance.below(100));
    }
    storm.rig.network.heal();
    await storm.rig.pass(40_000);
    await storm.rig.until(() => storm.allLinked(), 'all election links again', 5000);
    const messages = storm.check();
    await storm.rig.kernel.keepRunning(Promise.all(storm.stations.map((station) => station.close())));
    await storm.rig.pass(5000);
    expect(storm.rig.network.connections()).toEqual([]);
    return { digest: storm.rig.kernel.trace.digest, messages };
  }

  it('every link delivers a prefix of what was sent; election links reconnect; nothing leaks after close', async () => {
    let messages = 0;
    for (let seed = 1; seed <= 15; seed++) messages += (await run(seed)).messages;
    expect(messages).toBeGreaterThan(10_000);
  });

  it('the same seed gives the same run', async () => {
    const [first, second, other] = [await run(99), await run(99), await run(100)];
    expect(second).toEqual(first);
    expect(other.digest).not.toBe(first.digest);
  });
});
