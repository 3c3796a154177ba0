import {
  configFromZooCfg,
  createEnsembleNode,
  type EnsembleNode,
  type Session,
  type Stat,
  ZabError,
} from 'zab-ensemble';
import {
  createSimulation,
  explore,
  type Fault,
  type Program,
  type RunOptions,
  type RunResult,
  replay,
  type Simulation,
  Violation,
} from 'zab-ensemble/testing';

/* The test of the package also compiles this file against the installed declarations, without other types. */

export const node: EnsembleNode = createEnsembleNode({
  id: 1,
  servers: [{ id: 1, host: 'a', quorumPort: 1, electionPort: 2 }],
  dataDir: 'x',
});

export const fromFile = async (): Promise<EnsembleNode> =>
  createEnsembleNode((await configFromZooCfg('zoo.cfg')).options);

export async function use(session: Session): Promise<Stat | undefined> {
  node.on('role', (role) => role.toUpperCase());
  for await (const event of node.watch('/a')) if (event.zxid.equals(0)) break;
  const code: 'NO_NODE' | undefined = await session.delete('/a').then(
    () => undefined,
    (e: unknown) => (e instanceof ZabError && e.code === 'NO_NODE' ? e.code : undefined),
  );
  return code === undefined ? node.tree.exists('/a') : await session.setData('/a', null);
}

// @ts-expect-error: the id is a number
createEnsembleNode({ id: 'one' });

const work = async ({ node, chance, note }: Program): Promise<void> => note(node.role + chance.between(1, 2));
const plan: Fault[] = [{ at: 0, kind: 'pause', servers: [0] }];
const options: RunOptions = {
  faults: plan,
  simulation: { ensemble: { tickTime: 100 } },
  scenario: async (sim: Simulation) => sim.spawn(1, work),
};

export async function test(): Promise<RunResult> {
  using sim = createSimulation({ seed: 1 });
  const node: EnsembleNode = sim.node(1);
  await sim.run(() => node.closed);
  await explore({ ...options, seeds: [1, 2] }).catch((error: unknown) => error instanceof Violation && error.rule);
  return replay(1, options);
}

// @ts-expect-error: the insides are hidden
createSimulation({ seed: 1 }).kernel;

// @ts-expect-error: there is no such fault
replay(1, { scenario: async () => {}, faults: [{ at: 1, kind: 'crush', servers: [1] }] });
