import type { Case } from './case.ts';
import { LOCKS } from './locks.ts';
import { MAPS } from './maps.ts';
import { OPERATIONS } from './operations.ts';
import { QUEUES } from './queues.ts';
import { RECIPES } from './recipes.ts';
import { REPETITION } from './repetition.ts';
import { TOPICS } from './topics.ts';
import { WATCHES } from './watches.ts';
import { ZNODES } from './znodes.ts';

export const CASES: readonly Case[] = [
  ZNODES,
  WATCHES,
  MAPS,
  QUEUES,
  LOCKS,
  TOPICS,
  RECIPES,
  REPETITION,
  OPERATIONS,
].flat();
