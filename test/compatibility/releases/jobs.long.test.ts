import { existsSync, readdirSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { beforeAll, describe, expect, it } from 'vitest';
import { createEnsembleNode, type EnsembleNode } from '../../../src/index.ts';
import { Counter, int, Queue, SharedMap, text } from '../../../src/recipes/index.ts';
import { runChildSync } from '../../support/children.ts';
import { temporaryDirectory } from '../../support/directories.ts';
import { has } from '../../support/prerequisites.ts';
import { type ExpectedJobs, hasIncrement, hasRefusedSection, JOBS_FILE, packJobs } from './jobs.ts';
import { YEARS } from './records.ts';
import { treeOf } from './release.ts';
import { releases } from './releases.ts';

/* The refused sections, the increments and the refunded attempts of released versions keep their meaning. */

const THIS_VERSION = 'this version';
const versions = readdirSync(releases).filter((name) => existsSync(join(releases, name, JOBS_FILE)));

it('includes the first release that had sections and refunds', () => expect(versions).toContain('8f3415c9'));

describe.runIf(has('tar')).each([...versions, THIS_VERSION])('a server of %s', (version) => {
  const folder = temporaryDirectory('release');
  const dataDir = join(folder, 'data');
  let expected: ExpectedJobs;
  let node: EnsembleNode;
  beforeAll(async () => {
    const file = join(version === THIS_VERSION ? temporaryDirectory('packed') : join(releases, version), JOBS_FILE);
    if (version === THIS_VERSION) await packJobs(file);
    runChildSync('tar', ['xzf', file, '-C', folder]);
    expected = JSON.parse(readFileSync(join(folder, 'expected.json'), 'utf8')) as ExpectedJobs;
    node = await createEnsembleNode({ dataDir });
    return () => node.stop();
  });

  it('has a log whose refused sections stay unapplied', async () => {
    expect(hasRefusedSection(dataDir)).toBe(true);
    expect(treeOf(node)).toEqual(expected.tree);
    await using counts = await SharedMap.open(node, '/counts', { codec: int });
    expect(Object.fromEntries(counts)).toEqual(expected.counts);
  });

  // The leaders of these releases computed no increments.
  if (!['8f3415c9', '2246a102'].includes(version))
    it('has a log whose increments keep their sums and deadlines', async () => {
      expect(hasIncrement(dataDir)).toBe(true);
      await using hits = await SharedMap.open(node, '/hits', { codec: int });
      expect(Object.fromEntries(hits)).toEqual({ 'total/ü': 42, window: 42 });
      expect(hits.ttlOf('total/ü')).toBe(Number.POSITIVE_INFINITY);
      expect(hits.ttlOf('window')).toBeLessThanOrEqual(YEARS);
      expect(await new Counter(node.session, '/counter').add()).toBe(43);
    });

  it('has a job whose failed attempt counts, and whose refunded one does not', async () => {
    const runs: unknown[] = [];
    const stopping = new AbortController();
    await new Queue(node.session, '/jobs', { codec: text }).work(
      ({ value }, attempt) => {
        runs.push([value, attempt]);
        stopping.abort();
      },
      { attempts: 9, signal: stopping.signal },
    );
    expect(runs).toEqual([['interrupted', 2]]);
  });
});
