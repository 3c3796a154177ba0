import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import type { Browser, Page } from 'playwright-core';
import { afterAll, beforeAll, describe, expect, it, test } from 'vitest';
import { explore, type RunOptions } from 'zab-ensemble/testing';
import { runSeed } from '../../../src/testing/explore/run.ts';
import { playerPage } from '../../../src/testing/player/page.ts';
import { playerOf } from '../../../src/testing/player/record.ts';
import type { RecordedLine, Recording } from '../../../src/testing/player/recording.ts';
import { openBrowser } from '../../support/browser.ts';
import { temporaryDirectory } from '../../support/directories.ts';
import { has } from '../../support/prerequisites.ts';
import { thorough } from '../../support/thorough.ts';

/** Fails when server 2 notices that it is cut off. */
const cutOff: RunOptions = {
  simulation: { ensemble: { tickTime: 100 } },
  duration: 2000,
  faults: [
    { at: 300, kind: 'pause', servers: [1], ms: 20 },
    { at: 400, kind: 'partition', servers: [2], ms: 1400 },
  ],
  scenario: async (sim, { duration }) => {
    sim.always('Together <b>', () => sim.servers.every((id) => id !== 2 || sim.node(id).role !== 'looking'));
    await sim.advance(duration);
  },
};

const recordingIn = (page: string): Recording => JSON.parse(/<script id="run"[^>]*>(.*?)<\/script>/s.exec(page)![1]);

test('explore writes a page beside its report', async () => {
  const folder = temporaryDirectory('player');
  const lines: string[] = [];
  await explore({ ...cutOff, seeds: 1, player: join(folder, 'new'), print: (line) => lines.push(line) }).catch(
    () => {},
  );
  const path = join(folder, 'new', 'seed-1.html');
  expect(lines.at(-1)).toBe(`step by step: ${path}`);
  const run = recordingIn(readFileSync(path, 'utf8'));
  expect(run).toMatchObject({ seed: 1, isSame: true, dropped: 0, failure: expect.stringMatching(/^Together/) });
  // Without the pause, which is not needed.
  expect(run.faults.map(([, , , text]) => text)).toEqual([expect.stringMatching(/^partition 2 for \d+ ms$/)]);
  // Nearly every message that was sent arrives with a line of the story.
  for (const [, to, sent, arrived, line, text] of run.messages.filter((message) => message[3] >= 0)) {
    expect(arrived).toBeGreaterThanOrEqual(sent);
    expect(run.story[line]).toEqual([arrived, to, 1, expect.stringContaining(text)]);
  }
  expect(run.messages.filter((message) => message[3] >= 0).length).toBeGreaterThan(10);
});

test('a deleted instance keeps its lane', async () => {
  const options: RunOptions = {
    fleet: true,
    faults: [{ at: 0, kind: 'deploy', how: 'blueGreen', servers: [1] }],
    scenario: (sim) => sim.until(() => sim.servers.join() === '4,5,6'),
  };
  const run = recordingIn(await playerOf(await runSeed(1, options), options));
  expect(run).toMatchObject({ failure: null, isSame: true });
  expect(run.lanes.map(({ id }) => id)).toEqual([0, 1, 2, 3, 4, 5, 6]);
});

test('keeps the last part of a long run, with its initial state', async () => {
  const result = await runSeed(1, cutOff);
  const [all, part] = [recordingIn(await playerOf(result, cutOff)), recordingIn(await playerOf(result, cutOff, 50))];
  expect(part.story).toEqual(all.story.slice(-50));
  expect(part.dropped).toBe(all.story.length - 50);
  const rolesIn = (run: Recording): unknown =>
    Object.fromEntries(
      run.changes.filter(([, , , field]) => field === 'role').map(([, , server, , role]) => [server, role]),
    );
  expect(rolesIn(part)).toEqual(rolesIn(all));
});

let browser: Browser;
let failed: string;
beforeAll(async () => {
  failed = await playerOf(await runSeed(1, cutOff), cutOff);
  if (!has('chromium')) return;
  browser = await openBrowser();
});
afterAll(() => browser?.close());

/** Opens a page. Whatever it asks the network for, or throws, ends in `troubles`. */
async function opened(
  html: string,
  options: Parameters<Browser['newPage']>[0] = {},
): Promise<{ page: Page; troubles: string[] }> {
  const page = await browser.newPage(options);
  const troubles: string[] = [];
  page.on('request', (request) => troubles.push(request.url()));
  page.on('pageerror', (error) => troubles.push(String(error)));
  page.on('console', (message) => troubles.push(message.text()));
  await page.setContent(html);
  return { page, troubles };
}

describe.runIf(has('chromium'))('in a browser', () => {
  it('steps through a run with the keyboard', async () => {
    const { page, troubles } = await opened(failed);
    const run = recordingIn(failed);
    const now = () => page.textContent('#now');
    expect(await page.textContent('.rule')).toContain('Together <b>');
    expect(await now()).toContain('FAILED: Together');
    await page.keyboard.press('ArrowLeft');
    expect(await now()).toContain(run.story.at(-2)![3]);
    await page.keyboard.press('Home');
    expect(await now()).toContain(run.story[0][3]);
    expect(await page.locator('#states tr').count()).toBe(3);
    await page.keyboard.press('/');
    await page.keyboard.type('partition: 2');
    expect(await page.textContent('#found')).toBe('1 events');
    await page.keyboard.press('ArrowDown');
    expect(await now()).toContain('partition: 2 | 1,3');
    await page.click('#faults button >> nth=0');
    expect(await now()).toContain('fault: ');
    await page.keyboard.press('End');
    expect(troubles).toEqual([]);
    await page.close();
  });

  it('shows the state of each server at an event', async () => {
    const { page } = await opened(failed);
    const roles = async (): Promise<string[]> => page.locator('#states td:nth-child(2)').allTextContents();
    expect((await roles())[1]).toBe('looking');
    await page.click('#faults button >> nth=1');
    expect((await roles()).sort()).toEqual(['following', 'following', 'leading']);
    await page.close();
  });

  thorough(it)('fits a phone, light and dark, and supports touch', async () => {
    const colors = new Set<unknown>();
    for (const colorScheme of ['light', 'dark'] as const) {
      const { page, troubles } = await opened(failed, {
        viewport: { width: 360, height: 740 },
        isMobile: true,
        hasTouch: true,
        colorScheme,
      });
      expect(await page.evaluate('document.documentElement.scrollWidth')).toBe(360);
      colors.add(await page.evaluate('getComputedStyle(document.body).backgroundColor'));
      const before = await page.textContent('#now');
      await page.tap('#back');
      expect(await page.textContent('#now')).not.toBe(before);
      await page.tap('#last');
      await page.tap('#story .row >> nth=3');
      expect(await page.textContent('#now')).not.toBe(before);
      expect(troubles).toEqual([]);
      await page.close();
    }
    expect(colors.size).toBe(2);
  });
});

thorough(describe.runIf(has('chromium')))('in a browser, a long run', () => {
  it('handles 100,000 events', async () => {
    const count = 100_000;
    const story = Array.from(
      { length: count },
      (_, i): RecordedLine => [i / 10, 1 + (i % 3), i % 10 === 0 ? 0 : 1, `event ${i}`],
    );
    const many: Recording = {
      ...recordingIn(failed),
      simulatedMs: count / 10,
      dropped: 5,
      story,
      faults: [],
      pauses: [],
      messages: story.map(([at, lane], line) => [lane, 1 + (lane % 3), at - 0.05, at, line, `message ${line}`]),
      writes: story.map(([at, lane]) => [lane, at, at + 0.05, 0]),
      changes: story.map(([at, lane], line) => [line, at, lane, 'tree', `0x${line}`]),
    };
    const { page, troubles } = await opened(playerPage(many));
    expect(await page.textContent('body')).toContain('Only the last 100,000 of 100,005 events are shown');
    expect(await page.textContent('#now')).toContain('event 99999');
    await page.keyboard.press('Home');
    await page.keyboard.press('PageDown');
    expect(await page.textContent('#now')).toContain('event 20');
    expect(await page.locator('.row').count()).toBeLessThan(100);
    for (let i = 0; i < 20; i++) await page.keyboard.press('-');
    await page.fill('#search', 'event 77777');
    await page.keyboard.press('ArrowDown');
    expect(await page.textContent('#now')).toContain('event 77777');
    expect(troubles).toEqual([]);
    await page.close();
  });
});
