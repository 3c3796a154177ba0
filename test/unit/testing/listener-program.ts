import { SharedMap, text } from '../../../src/recipes/index.ts';
import { createTestEnsemble, type TestEnsemble } from '../../../src/testing/index.ts';

/* Tests whose listeners fail, for any test runner. */

type Fail = () => never;

/** Each function registers a listener and causes its event. */
const LISTENERS: Record<string, (ensemble: TestEnsemble, fail: Fail) => Promise<unknown>> = {
  node: async (ensemble, fail) => ensemble.node(1).once('role', fail).stop(),
  session: async (ensemble, fail) => (await ensemble.openSession()).once('state', fail).close(),
  watch(ensemble, fail) {
    ensemble.node(1).watch('/a', fail);
    return ensemble.node(1).session.create('/a');
  },
  async recipe(ensemble, fail) {
    const map = await SharedMap.open(ensemble.node(1), '/map', { codec: text });
    map.on('change', async () => fail());
    await map.set('a', 'b');
  },
};

export const KINDS: readonly string[] = Object.keys(LISTENERS);

/** Resolves to an open ensemble, once a listener of this kind has thrown. */
export async function afterFailure(kind: string, onError?: (error: unknown) => void): Promise<TestEnsemble> {
  const ensemble = await createTestEnsemble(1);
  if (onError !== undefined) ensemble.node(1).on('listenerError', onError);
  await new Promise<void>((called, reject) => {
    const fail: Fail = () => {
      called();
      throw new RangeError(`broken ${kind} listener`);
    };
    LISTENERS[kind](ensemble, fail).catch(reject);
  });
  return ensemble;
}
