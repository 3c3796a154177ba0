import { aroundAll, aroundEach } from 'vitest';
import { beginScope, currentScope, inConcurrentScope, inScope } from './scope.ts';

/*
 * Vitest runs this module before it loads each test file, also in a shared worker. The file's scope owns what the top
 * level, `describe` and `beforeAll` create. A test's scope owns what the test and `beforeEach` create.
 */

const endFile = beginScope();
aroundAll((runFile) => runFile().finally(endFile));

aroundEach((runTest, { task }) => {
  if (currentScope().isShared) return runTest();
  return task.concurrent ? inConcurrentScope(runTest) : inScope(runTest);
});
