import '../../src/worker.ts';

/* The replica thread of the tests. A thread's `module` imports these from the bundle, to share its classes. */

export { fileStorage, memoryStorage } from '../../src/index.ts';
