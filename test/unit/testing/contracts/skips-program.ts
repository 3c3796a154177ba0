import { conformanceCase, skip } from '../../../../src/testing/conformance/conformance.ts';

/** The test runners of skips.long.test.ts run these cases. */
export const cases = [
  conformanceCase('runs', async () => {}),
  conformanceCase('cannot run', async () => skip('the harness has no lever')),
  conformanceCase('fails', () => Promise.reject(new Error('a bug'))),
];
