import { connect, createEnsembleNode, memoryStorage } from 'zab-ensemble';
import { json, Lock, SharedMap, SharedValue } from 'zab-ensemble/recipes';

/* One case of the row "functions", whose name is the argument. Prints the processor time of a call, in µs. */

const LANES = 32;
const account = { balance: 0, owner: 'ada', cards: [{ limit: 100 }] };
const check = ({ balance, owner, cards }) => ({ balance, owner, cards: cards.map(({ limit }) => ({ limit })) });
const deposit = (old = account) => ({ ...old, balance: old.balance + 1 });

const node = await createEnsembleNode({ storage: memoryStorage(), clientPort: 0, clientHost: '127.0.0.1' });
const mapWith = (codec, source = node) => SharedMap.open(source, '/map', { codec });
const value = new SharedValue(node.session, '/value', { codec: json(), initial: account });

async function updates(codec) {
  const map = await mapWith(codec);
  return (lane) => map.update(`${lane}`, deposit);
}

/** Each prepares its case, and resolves to one call of a lane. */
const CASES = {
  map: () => updates(json()),
  check: () => updates(json(check)),
  value: async () => () => value.update(deposit),
  async pending() {
    void value.update(async () => await new Promise(() => {}));
    return updates(json());
  },
  async large() {
    const map = await mapWith(json());
    await map.set('all', Array(2000).fill(account));
    return (lane) => map.transaction((tx) => tx.set(`${lane}`, tx.get('all')[lane]));
  },
  async lock() {
    const session = await connect(`127.0.0.1:${node.ports.client}`);
    const [map, other] = [await mapWith(json(), session), await mapWith(json())];
    return (lane) =>
      Promise.all([other.set(`${lane}`, account), new Lock(session, `/locks/${lane}`).run(() => map.get(`${lane}`))]);
  },
};

const call = await CASES[process.argv[2]]();

async function microsPerCall(ms) {
  const [start, end] = [process.cpuUsage(), performance.now() + ms];
  let calls = 0;
  const lane = async (_, index) => {
    for (; performance.now() < end; calls++) await call(index);
  };
  await Promise.all(Array.from({ length: LANES }, lane));
  const { user, system } = process.cpuUsage(start);
  return (user + system) / calls;
}

await microsPerCall(3000);
console.log(await microsPerCall(1500));
process.exit();
