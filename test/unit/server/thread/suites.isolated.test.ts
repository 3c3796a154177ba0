import { describe } from 'vitest';
import { making } from '../../../system/ensemble/rig.ts';

/* Whole suites again, with each application and its replica in different threads. */

making.threads = true;

describe('sessions', async () => {
  await import('../../../system/ensemble/sessions.test.ts');
});
describe('watches', async () => {
  await import('../../../system/ensemble/watches.test.ts');
});
describe('members', async () => {
  await import('../../../system/ensemble/members.test.ts');
});
