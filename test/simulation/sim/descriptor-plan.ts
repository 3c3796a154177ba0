import { fileStorage } from '../../../src/io/storage/file-storage.ts';
import type { ProcessParts } from '../../../src/testing/simulation-options.ts';
import { withShortages } from '../../unit/io/storage/descriptor-shortage.ts';
import { type Plan, proof } from './proof.ts';

/** Beside the usual faults, the applications leave no file descriptor for a fifth of the calls that need one. */
export const descriptorShortages: Plan = (seed) => {
  const storage = ({ fs, clock, chance }: ProcessParts) => {
    const shortages = chance.fork('descriptors');
    const short = withShortages(fs, clock, () => shortages.chance(0.2));
    return fileStorage({ dataDir: '/data', fs: short, preAllocSize: 4096, logSizeLimit: 4000 });
  };
  return proof(seed, { simulation: { storage }, ensemble: { tickTime: 2000 } });
};
