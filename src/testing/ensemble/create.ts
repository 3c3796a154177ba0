import type { ServerSpec } from '../../api/members.ts';
import type { PortableNodeOptions } from '../../api/node-options.ts';
import {
  boolean,
  checkedCopy,
  checkedWithRange,
  fields,
  type OptionRule,
  type OptionRules,
  orNull,
  typed,
  withMethods,
} from '../../base/validation/rules.ts';
import { badOption, integerOption } from '../../base/validation/values.ts';
import { loggerOf } from '../../client/session/logging.ts';
import { memoryStorage } from '../../io/storage/memory-storage.ts';
import { MemoryNetwork } from '../../io/transport/memory.ts';
import { specOf } from '../../operations/fleet/status.ts';
import { systemClock, systemRandom } from '../../seams/system-clock.ts';
import { PORTS_PER_INSTANCE } from '../../server/membership/instance-address.ts';
import type { ResolvedFleet } from '../../server/options/fleet.ts';
import { customStorage, customTransport, SEAM_METHODS } from '../../server/options/seams.ts';
import { NODE_RULES } from '../../server/options/tables.ts';
import type { TestEnsemble, TestEnsembleOptions } from './api.ts';
import { MemoryEnsemble } from './ensemble.ts';
import { MemoryFleet, testFleetOptions } from './fleet.ts';
import { LOOPBACK, LoopbackPort } from './loopback-port.ts';
import { Member } from './member.ts';
import { refuseUnusable } from './node-options.ts';
import { StartWatch } from './start-watch.ts';

const USE_PORTS = 'use clientPorts';
const NO_TLS = 'its client ports have no TLS';

/** The node options that the ensemble sets itself. The compiler checks that the list is complete. */
const OWN_OPTIONS: Record<Exclude<keyof PortableNodeOptions, keyof TestEnsembleOptions>, string> = {
  id: 'the ids start at 1',
  servers: 'use size and observers',
  standalone: 'use size: 1',
  autocreate: 'it founds its own ensemble',
  sockets: USE_PORTS,
  clientPort: USE_PORTS,
  clientHost: USE_PORTS,
  secureSockets: NO_TLS,
  secureClientPort: NO_TLS,
  secureClientHost: NO_TLS,
};

const PER_NODE: OptionRule = orNull(
  typed('a function that creates one for each node, ({ id, clock }) => ...', (value) => typeof value === 'function'),
);

const FLEET_RULE = fields({ voters: checkedWithRange });

const RULES = {
  ...Object.fromEntries(Object.entries(NODE_RULES).filter(([name]) => !(name in OWN_OPTIONS))),
  fleet: (value, name) => (typeof value === 'object' ? FLEET_RULE : boolean)(value, name),
  size: checkedWithRange,
  observers: checkedWithRange,
  clientPorts: boolean,
  storage: PER_NODE,
  transport: PER_NODE,
  clock: orNull(withMethods(...SEAM_METHODS.clock)),
  random: orNull(withMethods(...SEAM_METHODS.random)),
} as OptionRules<TestEnsembleOptions>;

/**
 * Starts an ensemble in this process for a test, and resolves when all its nodes serve. The argument is the number of
 * nodes, by default 3, or an options object. Close the ensemble when the test ends.
 *
 * Rejects with BAD_OPTIONS, with PORT_UNAVAILABLE if `clientPorts` is set and a port cannot be opened, and with
 * CONNECTION_LOSS if the ensemble does not form on custom seams. Nothing is left running after a rejection.
 *
 * @typeParam Procedures The type of the `procedures` option, which makes `session.call` type-safe.
 */
// biome-ignore lint/suspicious/noExplicitAny: only `any` converts to and from every set of procedures
export async function createTestEnsemble<Procedures = any>(
  options: number | TestEnsembleOptions = {},
): Promise<TestEnsemble<Procedures>> {
  const given = typeof options === 'number' ? { size: options } : options;
  refuseUnusable(given, 'createTestEnsemble', OWN_OPTIONS);
  const checked = checkedCopy(given, RULES);
  const { size = 3, observers = 0, clientPorts = false, fleet: form, ...shared } = checked;
  integerOption('size', size, 1, 31);
  integerOption('observers', observers, 0, 100);
  const fleet = form ? fleetOf(size, observers, form === true ? undefined : form.voters) : undefined;
  const servers = fleet ? instancesOf(size, fleet.voters) : serversOf(size, observers);
  const ports: LoopbackPort[] = [];
  const custom = (['storage', 'transport', 'clock'] as const).filter((seam) => shared[seam] !== undefined);
  const watch = new StartWatch(custom);
  let ensemble: MemoryEnsemble | undefined;
  try {
    while (clientPorts && ports.length < servers.length) ports.push(await LoopbackPort.open());
    ensemble = ensembleOf(servers, ports, shared, fleet, watch);
    await watch.started(ensemble.start(), ensemble.nodes);
    return ensemble;
  } catch (error) {
    await watch.closed(ensemble?.close() ?? Promise.all(ports.map((port) => port.close())));
    throw error;
  }
}

/** The quorum and election ports only tell the servers apart. The memory network never opens them. */
function serversOf(size: number, observers: number): ServerSpec[] {
  return Array.from({ length: size + observers }, (_, i) => ({
    id: i + 1,
    host: 'memory',
    quorumPort: 2001 + i,
    electionPort: 3001 + i,
    role: i < size ? 'participant' : 'observer',
  }));
}

function fleetOf(size: number, observers: number, voters = Math.min(size, 3)): ResolvedFleet {
  if (observers > 0) throw badOption('observers', 'must be 0 with fleet, where size counts all instances', observers);
  const fleet = testFleetOptions(voters);
  if (size < voters) throw badOption('size', `must be at least fleet.voters (${voters})`, size);
  return fleet;
}

const instancesOf = (size: number, voters: number): ServerSpec[] =>
  serversOf(voters, size - voters).map(({ id, host, role }) => ({
    ...specOf(id, { host, port: 2000 + PORTS_PER_INSTANCE * id }),
    role,
  }));

/**
 * A leader notices a lost quorum within half a tick, so short ticks make faults take effect quickly. The timeouts are
 * those of a production node, so that a busy test machine causes no election and no expiry.
 */
function shortTicks({ minSessionTimeout, maxSessionTimeout }: TestEnsembleOptions): Partial<PortableNodeOptions> {
  return {
    tickTime: 100,
    initLimit: 200,
    syncLimit: 100,
    minSessionTimeout: Number.isInteger(maxSessionTimeout) ? Math.max(1, Math.min(4000, maxSessionTimeout!)) : 4000,
    maxSessionTimeout: Math.max(40_000, minSessionTimeout ?? 0),
  };
}

function ensembleOf(
  addresses: readonly ServerSpec[],
  ports: readonly LoopbackPort[],
  { storage = memoryStorage, transport, clock = systemClock(), random, ...shared }: TestEnsembleOptions,
  fleetOptions: ResolvedFleet | undefined,
  watch: StartWatch,
): MemoryEnsemble {
  const network = new MemoryNetwork(clock);
  // Without this, the mistakes of a seam would go to the silent logger of its node.
  const logger = loggerOf(shared.logger);
  const servers = addresses.map((server, i) => ({
    ...server,
    client: ports[i] && { host: LOOPBACK, port: ports[i].number },
  }));
  const optionsOf = ({ id, client }: ServerSpec, i: number): PortableNodeOptions => ({
    // All clients of a test have the same address.
    maxClientCnxns: 0,
    fourLetterWords: ['*'],
    // A fault breaks the links at once, so silence only means that the test machine is busy.
    leaderTimeout: 0,
    ...(shared.tickTime === undefined && shortTicks(shared)),
    ...shared,
    ...(client && { clientHost: client.host, clientPort: client.port, sockets: ports[i].sockets }),
    id,
    servers,
    clock,
    random: random ?? systemRandom(),
    transport: transport
      ? watch.observe(id, customTransport(transport({ id, clock }), 'transport()', logger))
      : network.transport(),
    storage: customStorage(storage({ id, clock }), 'storage()', logger),
  });
  const fleet = fleetOptions && new MemoryFleet(fleetOptions, servers, clock, shared.ensembleId);
  return new MemoryEnsemble({
    fleet,
    network: transport ? undefined : network,
    ports,
    members: (events) => servers.map((server, i) => new Member(optionsOf(server, i), events, fleet)),
  });
}
