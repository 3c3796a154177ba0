import { expect } from 'vitest';
import { Op } from '../../../src/base/model/codes.ts';
import { ZXID_NONE } from '../../../src/base/model/zxid.ts';
import { Packet, PROTOCOL_VERSION } from '../../../src/zab/messages.ts';
import { Leader } from '../../../src/zab/roles/leader.ts';
import { FakeContext, FakeLink, request, type Shape, z } from './fake.ts';

/** A leader with the links of its learners; every helper is one message in. */
export class Ensemble {
  readonly ctx: FakeContext;
  readonly leader: Leader;
  readonly links = new Map<string, FakeLink>();
  /** Servers that take ACKs of the leader. The others are ZooKeeper's. */
  readonly ours = new Set<number>();

  constructor(shape: Shape = {}, ...ours: number[]) {
    for (const id of ours) this.ours.add(id);
    this.ctx = new FakeContext(shape);
    this.leader = new Leader(this.ctx);
    this.leader.start();
  }

  link(name: string): FakeLink {
    let link = this.links.get(name);
    if (link === undefined) {
      this.links.set(name, (link = new FakeLink(name)));
      this.leader.incoming(link);
    }
    return link;
  }
  info(name: string, serverId: number, acceptedEpoch = 0, observer = false): this {
    this.leader.message(this.link(name), {
      type: observer ? Packet.OBSERVERINFO : Packet.FOLLOWERINFO,
      zxid: z(acceptedEpoch, 0),
      serverId,
      protocolVersion: PROTOCOL_VERSION,
      configVersion: ZXID_NONE,
      ...(this.ours.has(serverId) ? { takesLeaderAcks: true } : {}),
    });
    return this;
  }
  ackEpoch(name: string, zxid = ZXID_NONE, currentEpoch = 0): this {
    this.leader.message(this.link(name), { type: Packet.ACKEPOCH, zxid, currentEpoch });
    return this;
  }
  ack(name: string, zxid = z(this.leader.epoch, 0)): this {
    this.leader.message(this.link(name), { type: Packet.ACK, zxid });
    return this;
  }
  pong(name: string): this {
    this.leader.message(this.link(name), { type: Packet.PING, zxid: ZXID_NONE, touches: [] });
    return this;
  }
  disk(): this {
    this.leader.persisted(this.ctx.settleDisk());
    return this;
  }
  /** Asks for a change of members, which gets the next zxid. */
  change(counter: number, text: string): this {
    this.ctx.app.changes.set(z(this.leader.epoch, counter).toString(), text);
    this.leader.request(request(Op.reconfig), null);
    return this;
  }
  /** Joins a server up to NEWLEADER. A late one has synchronised before, so its disk is not empty. */
  join(
    name: string,
    serverId: number,
    zxid = ZXID_NONE,
    currentEpoch = this.leader.serving ? 1 : 0,
    observer = false,
  ): this {
    return this.info(name, serverId, 0, observer).ackEpoch(name, zxid, currentEpoch);
  }
  /** Leads with server 2 behind it over link `a`; the outbox is empty. */
  establish(): this {
    this.info('a', 2).disk().ackEpoch('a', this.ctx.history.lastLogged, 0).disk().ack('a');
    expect(this.leader.serving).toBe(true);
    this.ctx.effects();
    return this;
  }
  effects(): string[] {
    return this.ctx.effects();
  }
}
