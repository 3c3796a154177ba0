import { expect, test } from 'vitest';
import { fileStorage } from '../../../src/io/storage/file-storage.ts';
import { tcpTransport } from '../../../src/io/transport/tcp.ts';
import { finale } from '../../../src/testing/explore/finale.ts';
import { Violation } from '../../../src/testing/probes/probe.ts';
import type { ProcessParts, SimulationOptions } from '../../../src/testing/simulation-options.ts';
import { createSimulation } from '../../../src/testing/simulator.ts';

async function writeAndLosePower(options: Omit<SimulationOptions, 'seed'>): Promise<void> {
  using sim = createSimulation({ seed: 1, ...options });
  await sim.start();
  const session = await sim.openSession(1);
  for (let i = 0; i < 20; i++) await session.create(`/n${i}`, 'x');
  for (const id of sim.servers) sim.crash(id, { power: true, remains: 'nothing' });
  await sim.start();
  await finale(sim);
  expect(sim.node(2).tree.getData('/n19')?.text()).toBe('x');
}

test('a custom storage runs on the simulated disk', async () => {
  const opened: number[] = [];
  const storage = ({ id, fs }: ProcessParts) => {
    opened.push(id);
    return fileStorage({ dataDir: '/elsewhere', fs, preAllocSize: 0 });
  };
  await writeAndLosePower({ storage });
  expect(opened).toEqual([1, 2, 3, 1, 2, 3]);
});

test('a power loss exposes a storage that falsely reports durability', async () => {
  const storage = ({ fs }: ProcessParts) => fileStorage({ dataDir: '/data', fs, fsync: false });
  const failure = await writeAndLosePower({ storage }).catch((error: unknown) => error);
  expect(failure).toBeInstanceOf(Violation);
  expect((failure as Violation).rule).toBe('DurableIsKept');
});

test('a custom transport runs on the simulated network', async () => {
  let dials = 0;
  const transport = ({ sockets }: ProcessParts) =>
    tcpTransport({
      sockets: {
        ...sockets,
        connect(host, port, handler) {
          dials++;
          return sockets.connect(host, port, handler);
        },
      },
    });
  await writeAndLosePower({ transport });
  expect(dials).toBeGreaterThan(4);
});
