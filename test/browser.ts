import { type Browser, chromium } from 'playwright-core';
import { findBrowser } from './prerequisites.ts';

/** Starts the browser, with its background network traffic disabled. */
export const openBrowser = (): Promise<Browser> =>
  chromium.launch({
    executablePath: findBrowser(),
    chromiumSandbox: process.getuid?.() !== 0,
    args: [
      '--disable-background-networking',
      '--disable-component-update',
      '--disable-sync',
      '--no-first-run',
      '--disable-quic',
    ],
  });
