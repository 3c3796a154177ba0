import { existsSync } from 'node:fs';
import { delimiter, join } from 'node:path';
import { type Browser, chromium } from 'playwright-core';

/** Debian's Chromium, or the one in CHROMIUM; undefined if there is none. */
const executablePath =
  process.env.CHROMIUM ??
  (process.env.PATH ?? '')
    .split(delimiter)
    .map((folder) => join(folder, 'chromium'))
    .find(existsSync);

export const hasBrowser = executablePath !== undefined;

/** For the names of tests that are skipped. */
export const reason = hasBrowser ? '' : ' (skipped: there is no chromium on the PATH, and CHROMIUM names none)';

/** Starts the browser, without its calls home. */
export const openBrowser = (): Promise<Browser> =>
  chromium.launch({
    executablePath,
    chromiumSandbox: process.getuid?.() !== 0,
    args: [
      '--disable-background-networking',
      '--disable-component-update',
      '--disable-sync',
      '--no-first-run',
      '--disable-quic',
    ],
  });
