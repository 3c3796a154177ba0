import { createServer } from 'node:net';
import type { ServerSpec } from 'zab-ensemble';

/*
 * Ports are taken from below the ephemeral range (32768 and up on Linux). A killed replica must find its port free when
 * it restarts, and a peer that dials a dead replica on loopback must not be assigned that same port as its source.
 */
const FIRST = 10_000;
const LAST = 32_000;

/*
 * A port that is free now might be about to be opened, or belong to a killed process that will restart. So no process
 * returns a port twice, and concurrent processes, such as Vitest's workers, use separate parts of the range. Two
 * concurrent runs usually do too.
 */
const PARTS = 8;
const SIZE = (LAST - FIRST) / PARTS;
const part = (Number(process.env.VITEST_POOL_ID ?? process.pid) + process.ppid) % PARTS;
let next = Math.floor(Math.random() * SIZE);

/** Reserves `count` unused ports of 127.0.0.1. */
export const freePorts = (count: number): Promise<number[]> => freePortRanges(count, 1);

/** Reserves `count` ranges of `length` consecutive ports, and returns the first port of each. */
export async function freePortRanges(count: number, length: number): Promise<number[]> {
  const firsts: number[] = [];
  while (firsts.length < count) {
    // The whole range is taken before the first `await`, so that concurrent calls do not interleave.
    if (next + length > SIZE) next = 0;
    const first = FIRST + part * SIZE + next;
    next += length;
    const probes = await Promise.all(Array.from({ length }, (_, i) => isFree(first + i)));
    if (probes.every(Boolean)) firsts.push(first);
  }
  return firsts;
}

/** Addresses on loopback for servers 1..count, on ports that are free right now. */
export async function loopbackServers(count: number): Promise<ServerSpec[]> {
  const ports = await freePorts(2 * count);
  return Array.from({ length: count }, (_, i) => ({
    id: i + 1,
    host: '127.0.0.1',
    quorumPort: ports[2 * i],
    electionPort: ports[2 * i + 1],
  }));
}

function isFree(port: number): Promise<boolean> {
  return new Promise((resolve) => {
    const probe = createServer();
    probe.once('error', () => resolve(false));
    probe.listen(port, '127.0.0.1', () => probe.close(() => resolve(true)));
  });
}
