import { once } from 'node:events';
import type { AddressInfo } from 'node:net';
import type { Express } from 'express';
import { onTestFinished, vi } from 'vitest';
import { systemClock } from '../../../src/seams/system-clock.ts';
import { createTestEnsemble } from '../../../src/testing/index.ts';

/* Time stands still unless a test moves it, so two stores must agree on every deadline to the millisecond. */

export const MINUTE = 60_000;
export const DAY = 1440 * MINUTE;

export const advance = (ms: number): void => void vi.setSystemTime(Date.now() + ms);

export async function startNode() {
  const begin = Date.UTC(2030, 0);
  vi.useFakeTimers({ toFake: ['Date'], now: begin });
  onTestFinished(() => void vi.useRealTimers());
  const ensemble = await createTestEnsemble({
    size: 1,
    clock: { ...systemClock(), now: () => Date.now() - begin },
    minSessionTimeout: 20 * DAY,
    logger: () => {},
  });
  onTestFinished(() => ensemble.close());
  return ensemble.nodes[0];
}

/** Resolves to the application's URL. */
export async function listen(app: Express): Promise<string> {
  const server = app.listen(0, '127.0.0.1');
  onTestFinished(() => void server.close());
  await once(server, 'listening');
  return `http://127.0.0.1:${(server.address() as AddressInfo).port}`;
}

/** A sequence in which each step directly follows each step. */
export const allPairs = <Step>(steps: readonly Step[]): Step[] => steps.flatMap((a) => steps.flatMap((b) => [a, b]));
