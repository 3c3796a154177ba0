import { expect, onTestFinished, test } from 'vitest';
import { freePortRanges } from '../../../examples/support/ports.ts';
import { createEnsembleNode, type FleetOptions, memoryStorage } from '../../../src/index.ts';
import { scratch } from '../../unit/operations/archive/server.ts';

const at = (port: number) => ({ host: '127.0.0.1', quorumPort: port, electionPort: port + 1 });
const member = (port: number) => ({ id: 1, servers: [{ id: 1, ...at(port) }], reconfigEnabled: true });

async function start(options: object) {
  const node = await createEnsembleNode({ dataDir: scratch()('data'), ...options } as FleetOptions);
  onTestFinished(() => node.stop());
  await node.start();
  return node;
}

const FORMS: Record<string, (port: number) => object> = {
  single: () => ({}),
  discover: (port) => ({ name: 'shop', discover: `127.0.0.1:${port}`, voters: 1 }),
  servers: member,
  async join(port) {
    await start(member(port));
    return { join: `127.0.0.1:${port + 1}`, self: at(port + 2) };
  },
};

test.each(Object.keys(FORMS))('awaiting the node and then its start works in the form %s', async (form) => {
  const [port] = await freePortRanges(1, 4);
  const node = await start(await FORMS[form](port));
  await node.session.set('/form', form);
  expect(node.tree.getData('/form')?.text()).toBe(form);
});

test.each(['join', 'servers', 'id', 'self', 'transport'])('an undefined %s is refused by name', (name) => {
  expect(() => createEnsembleNode({ storage: memoryStorage(), [name]: undefined })).toThrow(
    `option ${name}: must have a value, or be omitted for a single server`,
  );
});
