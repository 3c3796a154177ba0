import { ZabError } from '../../../src/base/model/errors.ts';
import { asError } from '../../../src/base/util/exceptions.ts';
import { ProcessDied } from '../../../src/testing/awaitable.ts';
import { finale, together } from '../../../src/testing/explore/finale.ts';
import { Violation } from '../../../src/testing/probes/probe.ts';
import { createSimulation, type Simulator } from '../../../src/testing/simulator.ts';
import { FAULTS, type FaultName } from './faults.ts';
import { SITUATIONS, type SituationName } from './situations.ts';
import { type Step, watchSteps } from './steps.ts';

/** One run. Up to each fault it equals the run without that fault, so a step's number identifies it. */
export interface Case {
  readonly situation: SituationName;
  /** Decides the latencies, and so the order of the steps. */
  readonly seed: number;
  readonly faults: readonly { readonly fault: FaultName; readonly step: number }[];
}

export interface Outcome {
  /** Those of the operation and of the recovery from its faults. */
  readonly steps: readonly Step[];
  readonly failure: Error | null;
  readonly story: string;
}

export const formatCase = ({ situation, seed, faults }: Case): string =>
  [situation, seed, ...faults.map(({ fault, step }) => `${fault}@${step}`)].join(':');

export function parseCase(text: string): Case {
  if (!/^[\w-]+:\d+(:[\w-]+@\d+)*$/.test(text)) throw new RangeError(`'${text}' is not SITUATION:SEED:FAULT@STEP`);
  const [situation, seed, ...rest] = text.split(':');
  const faults = rest.map((part) => part.split('@'));
  return {
    situation: nameIn(SITUATIONS, situation),
    seed: Number(seed),
    faults: faults.map(([fault, step]) => ({ fault: nameIn(FAULTS, fault), step: Number(step) })),
  };
}

export function nameIn<Table extends object>(table: Table, name: string): keyof Table {
  if (!Object.hasOwn(table, name)) throw new RangeError(`'${name}' is not one of ${Object.keys(table).join(', ')}`);
  return name as keyof Table;
}

/** @param story how many lines of the trace to keep */
export async function runCase(searched: Case, story = 0): Promise<Outcome> {
  const sim = createSimulation({ ...SITUATIONS[searched.situation].simulation, seed: searched.seed, story });
  const steps: Step[] = [];
  const failure = await new Promise<Error | null>((resolve) => {
    sim.kernel.supervise(resolve);
    play(sim, searched, steps).then(
      () => resolve(null),
      (error) => resolve(asError(error)),
    );
  });
  sim.close();
  return { steps, failure, story: sim.story(story) };
}

async function play(sim: Simulator, { situation, faults }: Case, steps: Step[]): Promise<void> {
  const { prepare, outage } = SITUATIONS[situation];
  const operation = await prepare(sim);
  const count = { begun: 0, ended: 0 };
  let isSearching = true;
  watchSteps(sim, (step) => {
    if (!isSearching) return;
    const fault = faults.find((planned) => planned.step === steps.length)?.fault;
    steps.push(step);
    if (fault === undefined) return;
    count.begun++;
    sim.clock.setTimer(0, () => {
      // A shutdown's last step is followed by the deletion of its server.
      if (!sim.servers.includes(step.server)) return void count.ended++;
      sim.note(`FAULT: ${fault} after the step of server ${step.server}: ${step.text}`);
      FAULTS[fault](sim, step.server, outage).then(
        () => count.ended++,
        (error) => sim.kernel.fail(error),
      );
    });
  });

  const patience = 30 * outage;
  const hasRecovered = (): boolean => {
    if (count.ended < count.begun) return false;
    for (const id of sim.servers) sim.restart(id);
    return together(sim);
  };
  const recovery = () => sim.kernel.until(hasRecovered, patience, () => `the servers converge; ${sim.states()}`);
  const isDone = await succeeds(sim, operation(), patience);
  if (!isDone && count.begun === 0) throw new Violation('Liveness', 'the operation fails without a fault');
  await recovery();
  isSearching = false;
  if (count.begun < faults.length) throw new RangeError(`the run has only ${steps.length} steps`);

  // A fault can still be unnoticed, such as a broken connection or a failed background write, and then costs one write.
  for (let failed = 0; !(await succeeds(sim, sim.openSession(sim.leader!), patience));) {
    if (++failed > faults.length) throw new Violation('Liveness', `writes keep failing: ${sim.states()}`);
    await recovery();
  }
  await recovery();
  await finale(sim);
}

/** A call may fail, but only with a typed error, and it must end in time. */
async function succeeds(sim: Simulator, call: Promise<unknown>, within: number): Promise<boolean> {
  let hasSucceeded: boolean | undefined;
  call.then(
    () => (hasSucceeded = true),
    (error) => {
      hasSucceeded = false;
      if (!(error instanceof ZabError || error instanceof ProcessDied)) sim.kernel.fail(error);
    },
  );
  await sim.until(() => hasSucceeded !== undefined, within);
  return hasSucceeded!;
}
