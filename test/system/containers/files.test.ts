import { describe, expect, test } from 'vitest';
import { parse, parseAllDocuments } from 'yaml';
import { PORTS_PER_INSTANCE } from '../../../src/server/membership/instance-address.ts';
import { resolveFleet } from '../../../src/server/options/fleet.ts';
import { readText } from '../../repo/files.ts';
import { blocksOf } from '../manual/blocks.ts';

/* The files of examples/fleet agree with each other and with the library. compose.test.ts runs them. */

/** A plain `shutdown()` ends within this many ms. */
const SHUTDOWN = 30_000;
/** A busy process needs some ms beyond its timeouts to exit. */
const MARGIN = 2000;

const example = (name: string): string => readText(`examples/fleet/${name}`);
const { services: allServices, volumes } = parse(example('compose.yaml'), { merge: true });
const { 'backups-owner': owner, ...services } = allServices;
const objects = parseAllDocuments(example('kubernetes.yaml')).map((document) => document.toJS());
const pod = objects.find(({ kind }) => kind === 'StatefulSet').spec.template.spec;
const [container] = pod.containers;

function numberIn(text: string, pattern: RegExp): number {
  expect(text).toMatch(pattern);
  return Number(pattern.exec(text)![1].replaceAll('_', ''));
}

/** Adds the ms that a program gives its requests, and then its node. */
const stopTime = (program: string): number => numberIn(program, /Promise\.race\(.*sleep\(([\d_]+)/) + SHUTDOWN + MARGIN;

test.for(['examples/fleet/service.ts', 'docs/getting-started/service.md'])('%s stops in the advised time', (path) => {
  expect(readText(path)).toMatch(/server\.close\(.*await node\.shutdown\(\).*server\.closeAllConnections\(/s);
  const advised = numberIn(readText('docs/getting-started/production.md'), /Allow \[at least (\d+) s/);
  expect(stopTime(readText(path))).toBeLessThanOrEqual(1000 * advised);
});

describe.for(Object.keys(services))('the Compose service %s', (name) => {
  const service = services[name];

  test('discovers all others, and has a host name and a named volume of its own', () => {
    expect(service.environment.DISCOVER).toBe(Object.keys(services).join());
    expect(service.hostname).toBe(name);
    expect(service.volumes).toEqual([
      `${Object.keys(volumes)[Object.keys(services).indexOf(name)]}:/data`,
      `backups:${service.environment.BACKUP_DIR}`,
    ]);
  });

  test('has a memory limit, and the time to stop', () => {
    expect(numberIn(service.mem_limit, /^(\d+)m$/)).toBeGreaterThanOrEqual(256);
    expect(1000 * numberIn(service.stop_grace_period, /^(\d+)s$/)).toBeGreaterThan(stopTime(example('service.ts')));
  });
});

test('the image has no directory for backups, and Compose gives their volume to its user before an instance starts', () => {
  const directory = services.flags1.environment.BACKUP_DIR;
  expect(example('Dockerfile')).not.toContain(directory);
  const user = numberIn(example('Dockerfile'), /^USER (\d+)$/m);
  expect(owner).toMatchObject({
    user: 'root',
    cap_add: ['CHOWN'],
    command: ['chown', `${user}:${user}`, directory],
    volumes: [`backups:${directory}`],
  });
  for (const name of Object.keys(services))
    expect(services[name].depends_on).toEqual({ 'backups-owner': { condition: 'service_completed_successfully' } });
});

test('the secret is stored where every command of Compose finds it, and stays out of the build', () => {
  expect(example('compose.yaml')).toMatch(/^# .*SECRET=.*> \.env/m);
  expect(example('.dockerignore').split('\n')).toContain('.env');
});

test('the identity can be pinned, and the first start needs none', () => {
  expect(services.flags1.environment.ENSEMBLE_ID).toMatch(/^\$\{ENSEMBLE_ID:-\}$/);
  const [, name, key] = /create configmap (\w+) --from-literal=(\w+)=/.exec(example('kubernetes.yaml'))!;
  const valueFrom = { configMapKeyRef: { name, key, optional: true } };
  expect(container.env).toContainEqual({ name: 'ENSEMBLE_ID', valueFrom });
});

describe('the pod', () => {
  test('has the time to stop after its preStop hook', () => {
    const preStop = numberIn(container.lifecycle.preStop.exec.command.join(' '), /^sleep (\d+)$/);
    expect(1000 * (pod.terminationGracePeriodSeconds - preStop)).toBeGreaterThan(stopTime(example('service.ts')));
  });

  test('has the fields that Pod Security "restricted" requires, and a read-only root', () => {
    expect(pod.securityContext).toMatchObject({ runAsNonRoot: true, seccompProfile: { type: 'RuntimeDefault' } });
    // The kubelet can verify runAsNonRoot only for a numeric user.
    expect(numberIn(example('Dockerfile'), /^USER (\d+)$/m)).toBeGreaterThan(0);
    for (const { securityContext } of pod.containers)
      expect(securityContext).toEqual({
        allowPrivilegeEscalation: false,
        capabilities: { drop: ['ALL'] },
        readOnlyRootFilesystem: true,
      });
  });

  test('writes its backups to a claim that all pods share', () => {
    const directory = container.env.find(({ name }) => name === 'BACKUP_DIR')?.value;
    const mount = container.volumeMounts.find(({ mountPath }) => mountPath === directory);
    const { claimName } = pod.volumes.find(({ name }) => name === mount.name).persistentVolumeClaim;
    const claim = objects.find(({ kind, metadata }) => kind === 'PersistentVolumeClaim' && metadata.name === claimName);
    expect(claim.spec.accessModes).toEqual(['ReadWriteMany']);
  });

  test('requests all the memory that it may use', () => {
    const { limits, requests } = container.resources;
    expect(numberIn(limits?.memory, /^(\d+)Mi$/)).toBeGreaterThanOrEqual(256);
    expect(requests.memory).toBe(limits.memory);
  });

  test('declares the ports on which it listens, and is probed there', () => {
    const http = numberIn(example('service.ts'), /\bPORT = '(\d+)'/);
    const metrics = numberIn(example('Dockerfile'), /METRICS_PORT=(\d+)/);
    const { defaultPort } = resolveFleet({ discover: 'flags', secret: 'secret' }, () => {});
    const ports = [http, metrics, ...Array.from({ length: PORTS_PER_INSTANCE }, (_, i) => defaultPort + i)];
    expect(container.ports).toMatchObject(ports.map((containerPort) => ({ containerPort })));
    expect(container.ports).toContainEqual({ name: 'metrics', containerPort: metrics });
    expect(container.ports).toContainEqual({ name: container.startupProbe.tcpSocket.port, containerPort: http });
    expect([container.readinessProbe.httpGet.port, container.livenessProbe.httpGet.port]).toEqual([metrics, metrics]);
  });
});

describe('the files have what the manual advises:', () => {
  const advised = (page: string) => blocksOf(`docs/operations/${page}.md`, 'yaml');

  test('all three probes', () => {
    const { startupProbe, readinessProbe, livenessProbe } = container;
    expect(parse(advised('monitoring')[0])).toStrictEqual({ startupProbe, readinessProbe, livenessProbe });
  });

  test('the delay of the signal', () => {
    expect(parse(advised('shutdown')[0])).toEqual(container.lifecycle);
  });

  test('the settings of the Service and the StatefulSet', () => {
    const [, ...parts] = advised('deployment')[0].split(/^# in the /m);
    expect(parts).toHaveLength(2);
    for (const part of parts) {
      const [kind, ...settings] = part.split('\n');
      expect(objects.find((object) => object.kind === kind).spec).toMatchObject(parse(settings.join('\n')));
    }
  });

  test('the services of Compose', () => {
    const block = advised('deployment')[1].replaceAll('shop', 'flags');
    const shown = parse(`x-instance: &instance {}\n${block}`, { merge: true }).services;
    expect(Object.keys(shown)).toHaveLength(3);
    for (const [name, { hostname, volumes }] of Object.entries<{ hostname: string; volumes: string[] }>(shown))
      expect(services[name]).toMatchObject({ hostname, volumes: expect.arrayContaining(volumes) });
  });
});
