import type { Locator } from 'playwright-core';

/**
 * Clicks twice, as a double click. The second click waits for `next` and hits it, which is the worst that a gap and a
 * layout can do. Without `next`, it follows at once in the same place.
 */
export async function doubleClick(target: Locator, next?: Locator): Promise<void> {
  const { mouse } = target.page();
  await target.click();
  await next?.hover();
  await mouse.down({ clickCount: 2 });
  await mouse.up({ clickCount: 2 });
}

/** Presses Enter, and lets the key repeat once `meanwhile` is done. */
export async function holdEnter(target: Locator, meanwhile: () => Promise<void>): Promise<void> {
  const { keyboard } = target.page();
  await target.focus();
  await keyboard.down('Enter');
  await meanwhile();
  await keyboard.down('Enter');
  await keyboard.up('Enter');
}
