import assert from 'node:assert/strict';
import { ServiceDiscovery } from 'zab-ensemble/recipes';
import { createTestEnsemble } from 'zab-ensemble/testing';

/*
 * Service discovery. Each provider registers its address under a service name, and each consumer keeps a live list of
 * the providers in memory.
 */

interface Payload {
  readonly version: string;
}

await using ensemble = await createTestEnsemble({ fleet: true });
const [shop, ...hosts] = ensemble.nodes;

// Two processes provide the service. The node's kept session registers them again after an expiry.
const registrations = hosts.map(({ session }, i) =>
  new ServiceDiscovery<Payload>(session, '/services').register({
    name: 'payment',
    id: `host-${i + 1}`,
    address: `10.0.0.${i + 1}`,
    port: 8080,
    payload: { version: '1.0' },
  }),
);

// A third one uses it.
const payment = new ServiceDiscovery<Payload>(shop.session, '/services').instancesOf('payment');
payment.on('change', (instances) =>
  console.log('payment is offered by', instances.map(({ id }) => id).join(' and ') || 'nobody'),
);
await payment.when((instances) => instances.length === 2);

const used = [1, 2, 3, 4].map(() => payment.choose()?.id);
console.log(`four calls go to ${used.join(', ')}`);
assert.equal(new Set(used.slice(0, 2)).size, 2);
assert.deepEqual(used.slice(0, 2), used.slice(2));

const failing = payment.instances[0];
payment.avoid(failing, 10_000);
console.log(`a call to ${failing.id} failed, so the next ones go to ${payment.choose()?.id}`);
assert.equal(payment.choose()?.id, 'host-2');

await registrations[0].update({ payload: { version: '1.1' } });
const [updated] = await payment.when(([first]) => first.payload?.version === '1.1');
console.log(`${updated.id} has version ${updated.payload?.version}`);

// The process of host-2 exits, and its registration ends with its session.
await hosts[1].shutdown();
const left = await payment.when((instances) => instances.length === 1);
assert.deepEqual(
  left.map(({ id }) => id),
  ['host-1'],
);
// It is avoided, but it is the only instance left.
assert.equal(payment.choose()?.id, 'host-1');
