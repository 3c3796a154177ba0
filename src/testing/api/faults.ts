import type { Clock } from '../../seams/clock.ts';
import type { CrashMoment, DiskFault, DiskLatency, StepPattern } from '../disk/disk-faults.ts';
import type { NetworkSettings, PathSettings } from '../network/network-path.ts';

/* The parts of a simulation through which a test injects faults by hand. */

/** The network between the servers and clients of a simulation. Server 1 has the host name `server1`. */
export interface SimulatedNetwork extends NetworkSettings {
  /**
   * Gives one name to several machines, as round-robin DNS or a headless service does. A later call
   * replaces the list, which may be empty.
   */
  alias(name: string, ids: readonly number[]): void;
  /**
   * Holds back everything that `from` sends to `to`, including connection attempts, until {@link heal}. Nothing is lost
   * unless the cut lasts longer than `breakAfter`. See also {@link backoff}.
   */
  cut(from: number, to: number): void;
  /**
   * Cuts every path between the groups. With `oneWay`, cuts only those from the first to the
   * second.
   */
  partition(groupA: readonly number[], groupB: readonly number[], options?: { oneWay?: boolean | undefined }): void;
  /** Cuts a server off from all others, even from those that are attached later. */
  isolate(id: number): void;
  /**
   * Cuts off what is sent to one port of a server until {@link heal}, as a firewall does. It affects existing
   * connections and new ones.
   */
  block(id: number, port: number): void;
  /**
   * Ends cuts and slow paths: from one server to another, of one server in both directions, or of
   * all. Without `to` it also ends slow reading, failing look-ups, and taken and blocked ports.
   */
  heal(from?: number, to?: number): void;
  /**
   * Sets the speed and loss of one direction until {@link heal}. Null restores the network's
   * settings.
   */
  slow(
    from: number,
    to: number,
    settings:
      | {
          [Key in keyof PathSettings]?: PathSettings[Key] | undefined;
        }
      | null,
  ): void;
  /** Limits how fast a server reads each of its connections. Null ends the limit. */
  slowReader(id: number, bytesPerMs: number | null): void;
  /**
   * Breaks every connection between two servers, in either direction. Only part of the data in flight arrives. The two
   * sides then detect the break at different times, or one of them only when it sends. Returns the number of
   * connections.
   */
  reset(a: number, b: number): number;
  /**
   * Makes look-ups of a host's name fail for `ms` or until {@link heal}. Connecting by the name
   * fails too, and an {@link alias} omits its address.
   */
  failLookups(hostName: string, ms?: number): void;
  /** Lets another process of the machine use the port for `ms` or until {@link heal}. */
  takePort(id: number, port: number, ms?: number): void;
  /** Gives the machine a new address, as when a container is replaced. Its name resolves to the new one. */
  readdress(id: number, address: string): void;
}

/**
 * The disk of a simulated server, whose data directory is `/data`. Data is durable only after a sync. A *step* is one
 * change, and has a text such as `write /data/version-2/log.100000001`.
 */
export interface SimulatedDisk {
  /** How long its operations take. */
  latency: DiskLatency;
  /** While true, creates and writes fail with ENOSPC. A write may have taken effect in part. */
  full: boolean;
  /** While true, syncs and durable writes report success but make nothing durable. */
  lying: boolean;
  /**
   * Makes steps fail: those whose text matches, or all from a given number on (1 is the next step).
   */
  failOn(pattern: StepPattern, code: DiskFault, times?: number): void;
  /** Makes the next step fail. */
  failNext(code: DiskFault): void;
  /**
   * Calls `crash` once, during the next step whose text matches, or during the step with a given number (1 is the next
   * step). The step continues unless `crash` kills the process, as `sim.crash` does.
   */
  crashAt(pattern: StepPattern, moment: CrashMoment, crash: () => void): void;
  /** Makes operations hang until {@link resume}, even across restarts. With a pattern, only the matching steps hang. */
  hang(pattern?: RegExp): void;
  /** Completes the hung operations, in order. */
  resume(): void;
  /** Cancels all planned faults: failures, crashes, {@link hang}, {@link full} and {@link lying}. */
  heal(): void;
  /**
   * Flips one durable bit in `path`, or in a random file. Returns undefined if there is no data.
   */
  rot(path?: string): { path: string; offset: number } | undefined;
  /** Writes a file durably and creates its directories. */
  put(path: string, bytes: Uint8Array): void;
  /** The visible content of a file; undefined if the file does not exist. */
  get(path: string): Uint8Array | undefined;
  /** Durably removes a file, or a directory with all its content. */
  remove(path: string): void;
  /** The sorted paths of all files in and below a directory. */
  list(directory?: string): string[];
}

/** The machine of a server or a client, with the clocks of its process. */
export interface SimulatedMachine {
  /** That of its server or client. */
  readonly id: number;
  /** Whether a process runs on it. */
  up: boolean;
  /** This process's time. */
  readonly clock: Clock;
  /** Blocks its event loop for `ms`. */
  pause(ms: number): void;
  /** From now on its clock runs at `rate` of the true speed. */
  setClockRate(rate: number): void;
  /** Moves its wall clock, not its monotonic one, by `ms`, back if negative. */
  jumpWall(ms: number): void;
}
