import { expect, it } from 'vitest';
import { systemClock } from '../../../src/index.ts';
import { ReadWindow } from '../../../src/recipes/runtime/watches/read-window.ts';

// Otherwise a cut would replace the rest of the scan, and the copy would keep outdated znodes.
it('is scanning while a scan waits for an earlier read of its znode', () => {
  const window = new ReadWindow(systemClock(), {
    read: () => new Promise(() => {}),
    found() {},
    refused() {},
    failed() {},
  });
  window.add('/a');
  window.add('/a');
  expect(window.isScanning).toBe(false);
  window.add('/a', true);
  expect(window.isScanning).toBe(true);
});
