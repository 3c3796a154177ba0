/** The polling interval, in ms. */
const PERIOD = 2000;

/** Waits for one interval, and then for as long as the tab is hidden. */
export async function nextPoll(): Promise<void> {
  await new Promise((resolve) => setTimeout(resolve, PERIOD));
  if (document.hidden) await new Promise((resolve) => addEventListener('visibilitychange', resolve, { once: true }));
}
