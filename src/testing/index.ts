/**
 * An in-memory ensemble and a deterministic simulator for code that uses an ensemble, and conformance suites for a
 * custom clock, storage or transport.
 *
 * @module zab-ensemble/testing
 */

// An ensemble in simulated time.
export type { ClientOptions, ClientProgram, SimulatedClient } from './api/client.ts';
export type { SimulatedDisk, SimulatedMachine, SimulatedNetwork } from './api/faults.ts';
export type { Simulation } from './api/simulation.ts';
export { ProcessDied } from './awaitable.ts';
// Test suites for the seams.
export { type ClockHarness, clockConformance } from './conformance/clock-conformance.ts';
export type { ConformanceCase } from './conformance/conformance.ts';
export type { SocketsHarness } from './conformance/sockets/bench.ts';
export { socketsConformance } from './conformance/sockets/suite.ts';
export type { StorageHarness } from './conformance/storage/harness.ts';
export { storageConformance } from './conformance/storage/suite.ts';
export type { TransportAbilities, TransportHarness } from './conformance/transport/bench.ts';
export { transportConformance } from './conformance/transport/suite.ts';
export type { CrashMoment, DiskFault, DiskLatency, Remains, StepPattern } from './disk/disk-faults.ts';
// An ensemble in real time.
export type { TestEnsemble, TestEnsembleOptions } from './ensemble/api.ts';
export { createTestEnsemble } from './ensemble/create.ts';
// Exploring many seeds, and repeating one.
export { type Exploration, ExplorationFailed, type ExploreOptions, explore, replay } from './explore/explore.ts';
export { FAULT_KINDS, type Fault, type FaultKind, type FaultMix, type WholeFault } from './explore/faults.ts';
export type { RunControl, RunOptions, RunResult, Scenario } from './explore/run.ts';
// A checker for histories of the caller's own operations.
export { checkLinearizable, type Operation, type SequentialModel, type Verdict } from './linearizability.ts';
export type { PathSettings } from './network/network-path.ts';
export { Violation } from './probes/probe.ts';
export type { SendFilter } from './probes/taps.ts';
export type { Program, ProgramTools } from './program.ts';
export type {
  PartitionOptions,
  ProcessParts,
  SharedOptions,
  SimulatedServer,
  SimulationOptions,
} from './simulation-options.ts';
export { createSimulation } from './simulator.ts';
export { Chance } from './time/chance.ts';
export type { TraceLine } from './time/trace.ts';
