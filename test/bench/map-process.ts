import { connect, createEnsembleNode } from 'zab-ensemble';
import { json, keepSession, SharedMap } from 'zab-ensemble/recipes';
import { freePorts } from '../../examples/support/ports.ts';
import { liveBytes } from './live-memory.ts';
import { spread } from './stats.ts';
import { warmUp } from './warm-up.ts';

/* One run of the row "map". Arguments: the data directory, the number of keys, and "node" or "session". */

export interface MapFigures {
  readonly getNs: number;
  readonly mapNs: number;
  readonly ratio: number;
  readonly bytesPerKey: number;
  readonly setMicros: number;
  readonly openMs: number;
}

interface Flag {
  readonly percent: number;
  readonly owner: string;
}

const READS = 500_000;
const SETS = 4000;
const LANES = 32;

const [dataDir, count, source] = process.argv.slice(2);
const keys = Array.from({ length: Number(count) }, (_, i) => `checkout.dark-mode.${i}`);
const flagOf = (i: number): Flag => ({ percent: i % 100, owner: 'checkout' });
/** Visits the keys in a scattered order. */
const keyAt = (i: number): string => keys[(i * 7919) % keys.length];

const [clientPort] = await freePorts(1);
const node = await createEnsembleNode({ dataDir, clientPort, clientHost: '127.0.0.1' });
await node.session.create('/flags');
for (let at = 0; at < keys.length; at += 1000) {
  const batch = keys.slice(at, at + 1000);
  await node.session.multi(
    batch.map((key, i) => ({ type: 'create', path: `/flags/${key}`, data: JSON.stringify(flagOf(i)) })),
  );
}
// On a busy machine the read loops can block the event loop for longer than a session lasts.
const address = `127.0.0.1:${clientPort}`;
const session = source === 'session' ? keepSession((signal) => connect(address, { signal })) : undefined;
await session?.ready();

const before = await liveBytes();
const begun = performance.now();
const shared = await SharedMap.open(session ?? node, '/flags', { codec: json<Flag>() });
const openMs = performance.now() - begun;
const bytesPerKey = ((await liveBytes()) - before) / keys.length;
if (shared.size !== keys.length) throw new Error(`the map has ${shared.size} keys`);

// The plain Map has the very strings that are looked up, which is its best case. Each map has its own loop, so that
// each call site sees one type.
const plain = new Map(keys.map((key) => [key, { ...shared.get(key)! }]));
const order = Array.from({ length: READS }, (_, i) => keyAt(i));
function readShared(): number {
  let sum = 0;
  for (let i = 0; i < READS; i++) sum += shared.get(order[i])!.percent;
  return sum;
}
function readPlain(): number {
  let sum = 0;
  for (let i = 0; i < READS; i++) sum += plain.get(order[i])!.percent;
  return sum;
}
const total = readPlain();
function nsPerRead(read: () => number): number {
  const start = performance.now();
  if (read() !== total) throw new Error('the maps differ');
  return ((performance.now() - start) * 1e6) / READS;
}
const turns: (readonly [number, number])[] = [];
for (let turn = -3; turn < 11; turn++) {
  const pair = [nsPerRead(readShared), nsPerRead(readPlain)] as const;
  if (turn >= 0) turns.push(pair);
  await new Promise(setImmediate);
}

async function microsPerSet(): Promise<number> {
  const start = process.cpuUsage();
  let next = 0;
  const lane = async (): Promise<void> => {
    while (next < SETS) await shared.set(keyAt(next), flagOf(next++));
  };
  await Promise.all(Array.from({ length: LANES }, lane));
  const { user, system } = process.cpuUsage(start);
  return (user + system) / SETS;
}
await shared.sync();
await warmUp(microsPerSet);

const figures: MapFigures = {
  getNs: spread(turns.map(([get]) => get)).median,
  mapNs: spread(turns.map(([, get]) => get)).median,
  ratio: spread(turns.map(([a, b]) => a / b)).median,
  bytesPerKey,
  setMicros: await microsPerSet(),
  openMs,
};
console.log(JSON.stringify(figures));
await shared.close();
await session?.close();
await node.shutdown();
