import { type Browser, chromium } from 'playwright-core';
import { findBrowser } from './prerequisites.ts';

/** Chromium takes only the last list of disabled features, so this one includes those that Playwright needs. */
const DISABLED_FEATURES = [
  // Each window would render an address bar that nobody sees, which takes 40 % of the browser's CPU time.
  'WebUIOmniboxPopup,WebUIOmniboxAimPopup',
  // Background network traffic.
  'AimEnabled,LensOverlay,MediaRouter,NetworkTimeServiceQuerying,OptimizationHints,PreconnectToSearch',
  // Interference with automated navigation.
  'HttpsUpgrades,HttpsFirstBalancedModeAutoEnable,PaintHolding,ThirdPartyStoragePartitioning',
  'AvoidCorsURLLoaderRestartOnRedirect,AvoidUnnecessaryBeforeUnloadCheckSync,DestroyProfileOnBrowserClose',
].join(',');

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
      `--disable-features=${DISABLED_FEATURES}`,
    ],
  });
