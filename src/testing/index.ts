/**
 * An in-memory ensemble and a deterministic simulator for code that uses an ensemble, and conformance suites for a
 * custom clock, storage or transport.
 *
 * @module zab-ensemble/testing
 */

// An ensemble in simulated time.
export { ProcessDied } from './awaitable.ts';
export { type ClientOptions, type ClientProgram, SimClient } from './client.ts';
// A checker for histories of the caller's own operations.
export { checkLinearizable, type Operation, type SequentialModel, type Verdict } from './clients/linearizability.ts';
// Clients that load an ensemble and check every answer. The replica itself is tested with them.
export type { WorkloadPlan } from './clients/plan.ts';
export { Workload, type WorkloadOptions, type WorkloadStatistics } from './clients/workload.ts';
// Test suites for the seams.
export { type ClockHarness, clockConformance } from './conformance/clock-conformance.ts';
export type { ConformanceCase } from './conformance/conformance.ts';
export type { SocketsHarness } from './conformance/sockets/bench.ts';
export { socketsConformance } from './conformance/sockets/suite.ts';
export type { StorageHarness } from './conformance/storage/harness.ts';
export { storageConformance } from './conformance/storage/suite.ts';
export type { TransportAbilities, TransportHarness } from './conformance/transport/bench.ts';
export { transportConformance } from './conformance/transport/suite.ts';
export { type DiskImage, type DiskLatency, type Remains, SimDisk } from './disk/disk.ts';
export type { CrashMoment, DiskCounts, DiskFault, StepPattern } from './disk/disk-faults.ts';
// An ensemble in real time.
export type { TestEnsemble, TestEnsembleOptions } from './ensemble/api.ts';
export { createTestEnsemble } from './ensemble/create.ts';
// Exploring many seeds, repeating one and shrinking a failure.
export {
  type Exploration,
  ExplorationFailed,
  type ExploreOptions,
  explore,
  replay,
  report,
  traceOf,
} from './explore/explore.ts';
export { FAULT_KINDS, type Fault, type FaultKind, type FaultMix, type WholeFault } from './explore/faults.ts';
export { finale } from './explore/finale.ts';
export { type RunControl, type RunOptions, type RunResult, runSeed, type Scenario } from './explore/run.ts';
export { shrink } from './explore/shrink.ts';
export { drawOptions } from './explore/vary.ts';
export { type ConnectionView, SimNetwork } from './network/network.ts';
export type { NetworkCounts, PathSettings } from './network/network-path.ts';
export { playerOf } from './player/record.ts';
export { type Deed, type Probe, Violation } from './probes/probe.ts';
export type { SendFilter, VoteFilter } from './probes/taps.ts';
export type { WireDeed } from './probes/wire-events.ts';
export type { WireProbe } from './probes/wire-tap.ts';
export type { Program, ProgramTools } from './program.ts';
export {
  createSimulation,
  type PartitionOptions,
  type ProcessParts,
  type SharedOptions,
  type SimulatedServer,
  Simulation,
  type SimulationOptions,
} from './simulation.ts';
export { Chance } from './time/chance.ts';
export { Machine } from './time/machine.ts';
export type { TraceLine } from './time/trace.ts';
