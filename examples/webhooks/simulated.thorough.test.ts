import { setTimeout as sleep } from 'node:timers/promises';
import { expect, test } from 'vitest';
import { ZabError } from 'zab-ensemble';
import { explore } from 'zab-ensemble/testing';
import { openWebhooks, type Webhooks } from './webhooks.ts';

/* Runs the service on every instance of a simulated fleet, through deployments, crashes, pauses and partitions. */

const TENANTS = ['acme', 'zeta'];

test('each tenant gets all of its events, and first gets each in order', async () => {
  await explore({
    fleet: true,
    seeds: Number(process.env.SEEDS ?? 1),
    simulateGlobals: true,
    simulation: { ensemble: { sessionTimeout: 5000 } },
    scenario: async (sim, { duration, calm }) => {
      const published = Object.fromEntries(TENANTS.map((tenant) => [tenant, 0]));
      const accepted = Object.fromEntries(TENANTS.map((tenant) => [tenant, new Set<number>()]));
      let isOpen = true;

      // A client publishes its next event only when one instance has acknowledged the previous one.
      async function publish(webhooks: Webhooks, tenant: string): Promise<void> {
        const number = published[tenant];
        if (await webhooks.publish(tenant, `${number}`, ''))
          published[tenant] = Math.max(published[tenant], number + 1);
        else await webhooks.register(tenant, tenant);
      }

      sim.spawn(async ({ node, chance }) => {
        const webhooks = await openWebhooks(node);
        void webhooks.deliver(async (tenant, { id }) => {
          await sleep(chance.below(200));
          if (chance.chance(0.1)) return 503;
          accepted[tenant].add(Number(id));
          return 200;
        });
        while (isOpen) {
          await publish(webhooks, chance.pick(TENANTS)).catch(
            (error) => error instanceof ZabError || Promise.reject(error),
          );
          await sleep(chance.below(3000));
        }
      });
      await sim.advance(duration);
      calm();
      await sim.settled();
      isOpen = false;
      await sim.until(() => TENANTS.every((tenant) => accepted[tenant].size >= published[tenant]), 600_000);
      for (const numbers of Object.values(accepted)) {
        expect(numbers.size).toBeGreaterThan(5);
        expect([...numbers]).toEqual(Array.from(numbers, (_, i) => i));
      }
    },
  });
});
