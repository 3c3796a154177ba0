import { mkdirSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { freePorts } from '../../../examples/support/ports.ts';
import { digestId } from '../../../src/index.ts';
import { temporaryDirectory } from '../../support/directories.ts';
import { eventually } from '../../support/waiting.ts';
import { Seat, type ServerKind } from './move/seat.ts';

/** The user that passes every ACL. */
export const SUPER = 'super:secret';
type Lines = Readonly<Record<string, string | number | boolean>>;

/** Three places, each with a configuration file on which either kind of server runs. */
export class Seats {
  readonly folder = temporaryDirectory('seats');
  readonly seats: readonly Seat[];
  readonly #ports: readonly number[];

  private constructor(ports: readonly number[], jaas: string) {
    this.#ports = ports;
    writeFileSync(this.#jaasFile, jaas);
    const servers = [1, 2, 3].map((id) => ({
      id,
      host: '127.0.0.1',
      quorumPort: ports[id - 1],
      electionPort: ports[id + 2],
    }));
    // Apache's server looks for the name of this file only here.
    const properties = { 'java.security.auth.login.config': this.#jaasFile };
    this.seats = servers.map(({ id }) => {
      const dir = join(this.folder, `${id}`);
      return new Seat({ id, dir, clientPort: ports[id + 5], servers, config: {}, properties });
    });
  }

  /** `jaas` is the text of the file with users and passwords. */
  static async make(jaas: string): Promise<Seats> {
    return new Seats(await freePorts(12), jaas);
  }

  /** For clients over TLS. */
  securePort = (id: number): number => this.#ports[id + 8];

  /** Writes the configuration file of a server. */
  configure(id: number, lines: Lines): void {
    const ports = this.#ports;
    const dataDir = join(this.folder, `${id}`, 'data');
    mkdirSync(dataDir, { recursive: true });
    writeFileSync(join(dataDir, 'myid'), `${id}`);
    const all: Lines = {
      ...{
        tickTime: 1000,
        initLimit: 20,
        syncLimit: 10,
        dataDir,
        clientPort: ports[id + 5],
        'admin.enableServer': false,
      },
      ...{ '4lw.commands.whitelist': '*', 'DigestAuthenticationProvider.superDigest': digestId(SUPER) },
      ...Object.fromEntries([1, 2, 3].map((k) => [`server.${k}`, `127.0.0.1:${ports[k - 1]}:${ports[k + 2]}`])),
      ...{ 'java.security.auth.login.config': this.#jaasFile, ...lines },
    };
    const text = Object.entries(all).map(([key, value]) => `${key}=${value}\n`);
    writeFileSync(join(this.folder, `${id}`, 'zoo.cfg'), text.join(''));
  }

  async start(kinds: readonly ServerKind[]): Promise<void> {
    await Promise.all(this.seats.map((seat, i) => seat.start(kinds[i])));
    await this.synced();
  }

  /** Waits until every server serves and the leader has both others in sync. */
  async synced(): Promise<void> {
    const look = async (): Promise<boolean> => {
      for (const seat of this.seats) seat.check();
      const modes = await Promise.all(this.seats.map((seat) => seat.mode()));
      const leader = this.seats[modes.indexOf('leader')];
      return (
        modes.every((mode) => mode !== undefined) && (await leader?.gauge('synced_followers')) === this.seats.length - 1
      );
    };
    await eventually('every server is in sync', look);
  }

  async stop(): Promise<void> {
    await Promise.all(this.seats.map((seat) => seat.stop('SIGTERM')));
  }

  async end(): Promise<void> {
    await Promise.all(this.seats.map((seat) => seat.stop('SIGKILL')));
  }

  get #jaasFile(): string {
    return join(this.folder, 'jaas.conf');
  }
}
