import { aroundAll, aroundEach } from 'vitest';
import { beginScope, currentScope, inScope } from './scope.ts';

/*
 * Vitest runs this module before it loads each test file, also in a shared worker. The file's scope owns what the top
 * level, `describe` and `beforeAll` create. A test's scope owns what the test and `beforeEach` create.
 */

const endFile = beginScope();
aroundAll((runFile) => runFile().finally(endFile));

// Concurrent tests use the file's scope, so that the first to end does not release what the others still use.
aroundEach((runTest, { task }) => (task.concurrent || currentScope().isShared ? runTest() : inScope(runTest)));
