import type { Session } from 'zab-ensemble';
import { hasCode } from '../../../../src/recipes/runtime/retry.ts';

export const BUDGET = 400_000;
export const CEILING = BUDGET + 2 ** 20;

/** Resolves to false if the write is refused for space. */
export const fits = (write: Promise<unknown>): Promise<boolean> =>
  write.then(
    () => true,
    (error: unknown) => (hasCode(error, 'QUOTA_EXCEEDED') ? false : Promise.reject(error)),
  );

/** Fills a budget of up to 1 MB to its last byte. Deleting `/padding` undoes that. */
export async function fillUp(session: Pick<Session, 'create' | 'setData'>): Promise<void> {
  await session.create('/padding');
  let length = 0;
  for (let step = 2 ** 19; step >= 1; step /= 2)
    if (await fits(session.setData('/padding', 'x'.repeat(length + step)))) length += step;
}
