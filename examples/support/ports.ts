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
export async function freePorts(count: number): Promise<number[]> {
  const ports: number[] = [];
  while (ports.length < count) {
    const port = FIRST + part * SIZE + (next++ % SIZE);
    if (await isFree(port)) ports.push(port);
  }
  return ports;
}

/** Reserves `count` ranges of `length` consecutive ports, and returns the first port of each. */
export async function freePortRanges(count: number, length: number): Promise<number[]> {
  const firsts: number[] = [];
  while (firsts.length < count) {
    const ports = await freePorts(length);
    if (ports.every((port, i) => port === ports[0] + i)) firsts.push(ports[0]);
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
