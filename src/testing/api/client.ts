import type { Session } from '../../api/session.ts';
import type { ConnectOptions } from '../../client/remote/options.ts';
import type { ProgramTools } from '../program.ts';

/** Options of a simulated client's session: those of `connect` without the simulated parts, plus the servers to use. */
export interface ClientOptions extends Omit<ConnectOptions, 'sockets' | 'clock' | 'random'> {
  /**
   * Ids of the servers to connect to, or one name for them: `ensemble` has the addresses of all,
   * and `network.alias` adds names. @default all
   */
  readonly servers?: readonly number[] | string | undefined;
  /** A prefix for all paths of the session, such as `/app`. This znode must exist. @default none */
  readonly chroot?: string | undefined;
}

/** What a program in the process of a client can use. */
export interface ClientProgram extends ProgramTools {
  /** Name and id of the client. */
  readonly name: string;
  readonly client: number;
  /** Ids of all servers. */
  readonly servers: readonly number[];
  /** Opens a session over the wire, or resumes one with the option `resume`. */
  connect(options?: ClientOptions): Promise<Session>;
}

/**
 * A process that hosts no replica, on a machine of its own. It opens sessions over the simulated
 * network, as other processes of an application do.
 */
export interface SimulatedClient {
  /** The name with which it was created, which is also its host name. */
  readonly name: string;
  /**
   * Identifies this machine in calls that take a server's id: `crash`, `restart`, `pause`,
   * `partition`, `isolate`, `isUp`, `machine`, `network`.
   */
  readonly id: number;
  /**
   * Opens a session over the wire from this process, or resumes one with the option `resume`.
   * Rejects while the process is down.
   */
  connect(options?: ClientOptions): Promise<Session>;
  /**
   * Runs a program in this process: immediately if the process is up, and again after each restart. If the program
   * throws, the simulation fails.
   */
  spawn(program: (program: ClientProgram) => unknown): void;
  /** Kills the process, like kill -9. With `power` its machine also goes down and stops responding. */
  crash(options?: { power?: boolean | undefined }): void;
  /** Restarts the process and its programs. Has no effect if it is up. */
  restart(): void;
}
