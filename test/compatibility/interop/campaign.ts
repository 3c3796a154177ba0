import { expect } from 'vitest';
import { digestMismatches, mayStandAlone } from './digests.ts';
import type { Member } from './members.ts';
import { MixedEnsemble, type MixedOptions } from './mixed.ts';

/** Lets every voter lead once, which kills leaders of both kinds on the way; then what all have is compared. */
export async function campaign(servers: string, options: Omit<MixedOptions, 'servers'> = {}): Promise<void> {
  const ensemble = await MixedEnsemble.make({ ...options, servers, ours: { digest: true, ...options.ours } });
  try {
    await run(ensemble, servers);
  } finally {
    await ensemble.end();
  }
}

async function run(ensemble: MixedEnsemble, servers: string): Promise<void> {
  const { members, ledger } = ensemble;
  await ensemble.startAll();
  await ensemble.startClients(2);
  const killed: string[] = [];
  for (const next of members.filter((m) => !m.isObserver)) await crown(ensemble, next, killed);
  for (const observer of members.filter((m) => m.isObserver)) {
    await observer.kill();
    await ensemble.progress(400);
    await observer.start();
  }
  await ensemble.settled();
  await ensemble.progress(400);
  await ensemble.endClients();
  ledger.verify(await ensemble.equalTrees());
  await checkDigests(ensemble);
  console.log(`${servers}: ${ledger.acks} writes acknowledged; leaders killed: ${killed.join(', ')}`);
}

/**
 * Of three voters, makes `next` the leader whatever its id is: one of the others misses writes, then the third is
 * killed as the first comes back. Notes the leaders that it kills.
 */
async function crown(ensemble: MixedEnsemble, next: Member, killed: string[]): Promise<void> {
  const kill = async (victim: Member): Promise<void> => {
    if ((await victim.mode()) === 'leader') killed.push(`${victim.id} (${victim.kind})`);
    await victim.kill();
  };
  const others = ensemble.members.filter((m) => m !== next && !m.isObserver);
  const leader = await ensemble.settled();
  const [late, last] = others[1] === leader ? others.reverse() : others;
  await kill(late);
  await ensemble.settled(ensemble.members.filter((m) => m !== late));
  await ensemble.progress(400);
  await kill(last);
  await late.start();
  expect((await ensemble.settled(ensemble.members.filter((m) => m !== last))).id).toBe(next.id);
  await ensemble.progress(400);
  await last.start();
}

/**
 * A leader that stands alone sends digests that all its followers find wrong, Apache's as well as ours. Mismatches at
 * an Apache server alone are not explained by that.
 */
async function checkDigests({ members, apaches, ours }: MixedEnsemble): Promise<void> {
  const counts = await Promise.all(members.map(digestMismatches));
  const weDisagree = ours.some((m) => counts[m.id - 1] > 0 || m.log().includes('digest mismatch'));
  if (weDisagree && apaches.some(mayStandAlone)) return;
  const firstOf = (m: Member): string => /.*(?:Digests are not matching|digest mismatch).*/.exec(m.log())?.[0] ?? '';
  const facts = members.map((m) => `server ${m.id} (${m.kind}), may stand alone: ${mayStandAlone(m)}. ${firstOf(m)}`);
  expect(counts, facts.join('\n')).toEqual(members.map(() => 0));
}
