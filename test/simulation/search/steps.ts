import { formatZxid } from '../../../src/base/model/zxid.ts';
import { packetName } from '../../../src/testing/probes/describe.ts';
import type { Simulator } from '../../../src/testing/simulator.ts';
import { Packet } from '../../../src/zab/messages.ts';

/** An event in which a server exchanges a quorum packet other than PING, changes its role or stores something. */
export interface Step {
  readonly server: number;
  readonly text: string;
}

/**
 * The disk operations that change the protocol's state: a write to the log, the replacement of a file, and the sync
 * that makes it durable. The crash tests of the storage cover those in between.
 */
const STORES = /^(write .*\/log\.|rename |syncDir )/;

/** Calls `listener` during each step of the present servers. */
export function watchSteps(sim: Simulator, listener: (step: Step) => void): void {
  let lastEvent = -1;
  const step = (server: number, text: string): void => {
    const { events } = sim.kernel.trace;
    if (events !== lastEvent) listener({ server, text });
    lastEvent = events;
  };
  sim.addProbe({
    sent: (from, to, _link, m) => m.type !== Packet.PING && step(from, `sends ${packetName(m)} to ${to}`),
    received: (from, to, _link, m) => m.type !== Packet.PING && step(to, `gets ${packetName(m)} from ${from}`),
    durable: (server, zxid) => step(server, `has logged ${formatZxid(zxid)}`),
    role: (server, role) => step(server, `is ${role}`),
  });
  for (const server of sim.servers) sim.disk(server).onStep((line) => STORES.test(line) && step(server, line));
}
