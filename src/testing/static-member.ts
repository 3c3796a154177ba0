import type { ServerSpec } from '../api/members.ts';
import type { PortableNodeOptions } from '../api/node-options.ts';
import { tcpTransport } from '../io/transport/tcp.ts';
import type { Transport } from '../seams/transport.ts';
import { customTransport } from '../server/options/seams.ts';
import { hint } from './hint.ts';
import { tapTransport } from './probes/taps.ts';
import { type ServerSetup, SimServer } from './server.ts';
import type { Chance } from './time/chance.ts';

/** A simulated server that has the members in its options. */
export class StaticMember extends SimServer {
  /** The membership that the operator has written into the server's options. */
  members: Pick<PortableNodeOptions, 'servers' | 'configVersion'>;
  #transport!: Transport;

  constructor(setup: ServerSetup, servers: readonly ServerSpec[]) {
    super(setup);
    this.members = { servers };
  }

  protected override createSeams(): void {
    const { simulation, sockets } = this.setup;
    const own = simulation.transport?.(this.parts);
    this.#transport = tapTransport(
      own ? customTransport(own, 'simulation.transport()', (_, text) => hint(text)) : tcpTransport({ sockets }),
      this.tapped,
    );
    super.createSeams();
  }

  protected startNode(random: Chance): void {
    const options = { ...this.setup.shared, ...this.members, id: this.id, transport: this.#transport, random };
    this.run(this.assemble(options, { form: 'member' }).node);
  }
}
