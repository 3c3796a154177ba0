import { readdirSync } from 'node:fs';
import type { Mutant, RecipeMutant } from './mutant.ts';

const folder = new URL('recipes/', import.meta.url);

/** Faults in the recipes. Each file of the folder has those of one room, which its name tells. */
export const recipeMutants: readonly Mutant[] = (
  await Promise.all(
    readdirSync(folder).map(async (file) => {
      const { mutants }: { mutants: readonly RecipeMutant<string>[] } = await import(new URL(file, folder).href);
      return mutants.map((mutant) => ({ ...mutant, rule: mutant.rule && `${file.replace('.ts', '')}/${mutant.rule}` }));
    }),
  )
).flat();
