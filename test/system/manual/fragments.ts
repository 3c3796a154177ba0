/* A `js` block can be part of a program. These are the other parts, as a reader would write them. */

/** The code around the `js` block of a section. */
interface Surroundings {
  readonly before?: string;
  readonly after?: string;
  /** Replaces the first text, which the block must contain, by the second. */
  readonly edit?: readonly [string, string];
  /** The block does not reach its end, and counts as run when it has printed this. */
  readonly until?: RegExp;
}

const CREATE = "import { createEnsembleNode } from 'zab-ensemble';";

/** The third instance of the fleet that setups.ts starts. */
const INSTANCE: Surroundings = {
  before: `${CREATE}
    const options = { name: 'shop', dataDir: './data', discover: process.env.DISCOVER, secret: process.env.SECRET };`,
};

const ZOD = `import assert from 'node:assert/strict';
  import { json, SharedValue } from 'zab-ensemble/recipes';
  import { z } from 'zod';`;

const SCENARIO = 'const scenario = (sim) => sim.advance(3000);';

/** By section of the manual. */
export const SURROUNDINGS: Readonly<Record<string, Surroundings>> = {
  'docs/guides/bundling.md#bundle-the-module-of-a-thread': {
    before: `${CREATE}
      import { writeFileSync } from 'node:fs';
      import { join } from 'node:path';
      const __dirname = import.meta.dirname;
      writeFileSync('procedures.cjs', 'exports.procedures = { next: () => {} };');`,
    after: "await (await createEnsembleNode({ dataDir: './data', thread })).session.call('next');",
  },
  'docs/guides/client.md#open-the-port': { before: CREATE },
  'docs/guides/recipes/queues.md#continue-a-trace-in-a-job': {
    before: `import assert from 'node:assert/strict';
      import { AsyncLocalStorageContextManager } from '@opentelemetry/context-async-hooks';
      import { W3CTraceContextPropagator } from '@opentelemetry/core';
      import { TracerProvider } from '@opentelemetry/sdk-trace';
      const [parents, stopping] = [[], new AbortController()];
      const onEnd = (span) => span.name === 'mail' && parents.push(span.parentSpanContext?.spanId) === 3 && stopping.abort();
      context.setGlobalContextManager(new AsyncLocalStorageContextManager());
      propagation.setGlobalPropagator(new W3CTraceContextPropagator());
      trace.setGlobalTracerProvider(new TracerProvider({ spanProcessors: [{ onStart() {}, onEnd }] }));`,
    after: `const working = tracer.startActiveSpan('start', () => mails.work(handle, { signal: stopping.signal }));
      const request = (to) => tracer.startActiveSpan('request', (span) => send(to).then(() => span.spanContext().spanId));
      const requests = await Promise.all([request('ada'), request('grace')]);
      await tracer.startActiveSpan('untraced put', () => mails.put({ to: 'edsger' }));
      await working;
      assert.deepEqual(parents, [...requests, undefined]);`,
  },
  'docs/guides/client.md#reach-a-fleet': {
    before: `import { connect, createEnsembleNode } from 'zab-ensemble';
      const secret = process.env.ZAB_CLIENT_SECRET;
      const port = { clientHost: '127.0.0.1', clientPort: 2181, clientSecret: secret };
      await (await createEnsembleNode({ dataDir: './data', ...port })).session.create('/reports');`,
  },
  'docs/guides/recipes/codecs.md#validate-with-a-schema': { before: ZOD, until: /^60$.*issues: \[/ms },
  'docs/guides/recipes/codecs.md#update-a-transformed-value': {
    before: ZOD,
    after: 'assert.deepEqual((await mail.get()).value, { timeout: 60000, retries: 2 });',
  },
  'docs/guides/recipes/codecs.md#keep-unknown-fields': {
    before: ZOD,
    after: `const limits = new SharedValue(node.session, '/limits', { codec, initial: { perMinute: 1 } });
      await limits.set({ perMinute: 2, burst: 3 });
      assert.deepEqual((await limits.get()).value, { perMinute: 2, burst: 3 });`,
  },
  'docs/guides/simulation.md#read-a-failure': { before: `${SCENARIO} const options = { scenario };` },
  'docs/guides/simulation.md#state-your-promises': {
    before: `import { explore } from 'zab-ensemble/testing';
      const [holders, pending] = [new Set(), new Set()];
      const program = ({ node }) => node.session.set('/started', '').catch(() => {});`,
    after: 'await explore({ seeds: 1, duration: 5000, scenario });',
  },
  'docs/guides/simulation.md#choose-the-faults': {
    before: `import { explore } from 'zab-ensemble/testing';
      ${SCENARIO} const procedures = { next: () => {} };`,
    edit: ['scenario,', 'scenario, seeds: 1,'],
  },
  'docs/operations/backups.md#take-automatic-backups': INSTANCE,
  'docs/operations/capacity.md#set-the-budget-yourself': INSTANCE,
  'docs/operations/deployment.md#pin-the-ensembles-identity': INSTANCE,
  'docs/operations/failures.md#silent-leader': INSTANCE,
  'docs/operations/fleet.md#spread-the-votes-over-machines-and-zones': INSTANCE,
  'docs/operations/monitoring.md#write-logs': {
    before: "import { createEnsembleNode, lineLogger } from 'zab-ensemble';",
    after: "await createEnsembleNode({ dataDir: './data', logger });",
  },
  'docs/operations/process.md#garbage-collection': INSTANCE,
  'docs/operations/shutdown.md#shutdown': {
    // The signal arrives during a job.
    before: `const job = async (_ms, _value, { signal }) => {
        process.kill(process.pid, 'SIGTERM');
        await sleep(200, null, { signal });
        console.log('the job has finished');
      };`,
    edit: [
      'await reports.work(({ value, signal }) => sleep(',
      "await reports.put('a');\nawait reports.work(({ value, signal }) => job(",
    ],
    until: /the job has finished/,
  },
  'docs/operations/shutdown.md#stop-taking-requests-first': {
    before: `import { createServer } from 'node:http';
      import { setTimeout as sleep } from 'node:timers/promises';
      const server = createServer().listen(8080, '127.0.0.1');
      let stop;`,
    after: 'await stop();\nawait node.closed;',
  },
  'docs/reference/faults.md#timers-dates-and-random-numbers': {
    before: "import { createSimulation } from 'zab-ensemble/testing';",
  },
};
