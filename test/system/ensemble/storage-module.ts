import { getEnvironmentData } from 'node:worker_threads';
import { fileStorage, type Storage } from '../../../src/index.ts';

/* The `thread.module` of other-storage.test.ts. */

export const storage: Storage = fileStorage({ dataDir: getEnvironmentData('storage') as string });
