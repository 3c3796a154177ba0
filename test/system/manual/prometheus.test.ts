import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { beforeAll, expect, test } from 'vitest';
import { parse, stringify } from 'yaml';
import { freePorts } from '../../../examples/support/ports.ts';
import { readText } from '../../repo/files.ts';
import { RunningChild } from '../../support/children.ts';
import { has } from '../../support/prerequisites.ts';
import { eventually, passes } from '../../support/waiting.ts';
import { blocksOf } from './blocks.ts';
import { Runner } from './runner.ts';

/* A real Prometheus, with the manual's configuration, scrapes the manual's route and the library's own port. */

const PAGE = 'docs/operations/monitoring.md';
const SECRET = '7c1f09be52a4d8e6613be90a44d17bc2';

const runner = new Runner();
beforeAll(() => runner.build());

/** Starts the route of the manual. The name of its queue needs escapes. */
async function serve(type: string, port: number, ownPort: number): Promise<string> {
  const [route] = blocksOf(PAGE, 'ts')[0].split('.listen(8080);');
  const cwd = runner.directory();
  const program = `import { createEnsembleNode } from 'zab-ensemble';
    import { Queue, text } from 'zab-ensemble/recipes';
    import { Registry } from 'prom-client';
    const options = { clientSecret: '${SECRET}', admin: { port: 0 }, prometheus: { port: ${ownPort} } };
    const node = await createEnsembleNode({ dataDir: './data', ...options });
    await new Queue(node.session, ${JSON.stringify('/"é\\ #')}, { codec: text }).put('a');
    register.setContentType(Registry.${type});
    ${route}.listen(${port}, '127.0.0.1', () => console.log('listening'));`;
  writeFileSync(join(cwd, 'route.mjs'), program);
  await new RunningChild(process.execPath, ['route.mjs'], { cwd }).says(/listening/);
  return (await fetch(`http://127.0.0.1:${port}/metrics`)).headers.get('content-type')!;
}

test.runIf(has('prometheus'))('Prometheus accepts the metrics as plain text and as OpenMetrics', async () => {
  const [web, ...ports] = await freePorts(5);
  const types = await Promise.all([
    serve('PROMETHEUS_CONTENT_TYPE', ports[0], ports[1]),
    serve('OPENMETRICS_CONTENT_TYPE', ports[2], ports[3]),
  ]);
  expect(types.map((type) => type.split(';')[0])).toEqual(['text/plain', 'application/openmetrics-text']);

  const cwd = runner.directory();
  const config = parse(blocksOf(PAGE, 'yaml')[1]);
  const targets = ports.map((port) => `127.0.0.1:${port}`);
  const [job] = config.scrape_configs;
  Object.assign(job, { scrape_interval: '1s', dns_sd_configs: undefined, static_configs: [{ targets }] });
  job.authorization.credentials_file = 'client.secret';
  writeFileSync(join(cwd, 'client.secret'), SECRET);
  writeFileSync(join(cwd, 'alerts.yml'), readText('examples/fleet/alerts.yml'));
  writeFileSync(join(cwd, 'prometheus.yml'), stringify(config));
  const flags = [`--web.listen-address=127.0.0.1:${web}`, '--scrape.discovery-reload-interval=100ms'];
  const prometheus = new RunningChild(
    'prometheus',
    ['--config.file=prometheus.yml', '--storage.tsdb.path=tsdb', ...flags],
    { cwd },
  );
  await prometheus.says(/ready to receive web requests/, 'output');

  const api = async (path: string) => (await (await fetch(`http://127.0.0.1:${web}/api/v1/${path}`)).json()).data;
  await eventually(
    'every target has reported its queue',
    passes(async () => {
      const { activeTargets } = await api('targets');
      expect(activeTargets.map(({ lastError }) => lastError).join('')).toBe('');
      const { result } = await api('query?query=queue_depth');
      expect(result.map(({ metric, value }) => [metric.path, value[1]])).toEqual(Array(4).fill(['/"é\\ #', '1']));
    }),
  );
});
