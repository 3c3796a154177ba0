import { existsSync, mkdirSync, readFileSync } from 'node:fs';
import { connect, createEnsembleNode, type EnsembleNode } from '../../../../src/index.ts';
import { FORMS, type Outcome, PORTS } from '../closed-forms.ts';

/* Starts each form of node in a network namespace, and tries its ports without credentials. Prints the outcomes. */

const [address, root] = process.argv.slice(2);
const DATA = 'k-123';
/** How a server reports that it has turned another one away. */
const TURNED_AWAY = /could not accept|refused a connection|authenticat/i;

/** The ports on which a socket of this namespace listens beyond loopback. */
function listening(): number[] {
  const files = ['/proc/net/tcp', '/proc/net/tcp6'].filter((file) => existsSync(file));
  return files
    .flatMap((file) => readFileSync(file, 'utf8').trim().split('\n').slice(1))
    .map((line) => line.trim().split(/[\s:]+/))
    .filter(([, host, , , , state]) => state === '0A' && !/^(?:0100007F|0{24}01000000)$/.test(host))
    .map(([, , port]) => Number.parseInt(port, 16));
}

/** Resolves to what a node with these options reads, once it has got in or the other one has turned it away. */
async function readAs(options: object, turnedAway: AbortSignal): Promise<unknown> {
  await using node = await createEnsembleNode({ ...options, insecure: true, logger() {}, signal: turnedAway } as never);
  return node.tree.getData('/key')?.text();
}

async function outcomeOf(start: (place: object) => unknown, port: number): Promise<Outcome> {
  const dataDir = `${root}/${port}`;
  mkdirSync(dataDir);
  const turnedAway = new AbortController();
  let warnings = 0;
  const logger = (level: string, text: string): void => {
    if (level === 'warn') warnings++;
    if (TURNED_AWAY.test(text)) turnedAway.abort();
  };
  let node: EnsembleNode | undefined;
  try {
    node = (await start({ base: { dataDir, logger }, address, port })) as EnsembleNode;
    await node.start();
  } catch (error) {
    if (error.code === 'BAD_OPTIONS' && error.message.includes('insecure: true')) return 'refused';
    throw error;
  }
  await node.session.set('/key', DATA);
  const atStart = warnings;
  const own = { dataDir: `${dataDir}-stranger`, host: address, port: port + 6 };
  const get = async (at: number, path: string) => (await fetch(`http://${address}:${at}${path}`)).text();
  const reads = {
    fleet: (at) => readAs({ ...own, name: 'shop', discover: `${address}:${at}` }, turnedAway.signal),
    // A server that joins uses both ports.
    quorum: async () => undefined,
    election(at) {
      const self = { host: address, quorumPort: port + 7, electionPort: port + 8, role: 'observer' };
      return readAs({ dataDir: own.dataDir, join: `${address}:${at}`, self }, turnedAway.signal);
    },
    async client(at) {
      await using session = await connect(`${address}:${at}`, { openTimeout: 3000, logger() {} });
      return (await session.getData('/key')).text();
    },
    admin: (at) => get(at, '/api/znode?path=/key'),
    prometheus: (at) => get(at, '/metrics'),
  };
  const open = listening();
  const listens = (Object.keys(PORTS) as (keyof typeof PORTS)[]).filter((name) => open.includes(port + PORTS[name]));
  if (open.some((one) => !listens.some((name) => one === port + PORTS[name]))) throw new Error(`it listens on ${open}`);
  const leaks: typeof listens = [];
  // The other two ports of an instance have the key of its discovery port.
  for (const name of listens.filter((one) => one !== 'election' || !listens.includes('fleet'))) {
    const text = String(await reads[name](port + PORTS[name]).catch(() => {}));
    if (text.includes(DATA) || text.includes(btoa(DATA))) leaks.push(name);
  }
  await node.stop();
  return { listens, leaks, warnings: atStart };
}

const outcomes: Record<string, Outcome> = {};
for (const [i, [name, [start]]] of Object.entries(FORMS).entries()) {
  console.error(name);
  outcomes[name] = await outcomeOf(start, 20_000 + 10 * i);
}
console.log(JSON.stringify(outcomes));
