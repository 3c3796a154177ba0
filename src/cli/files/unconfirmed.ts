import { formatZxid, type Long } from '../../index.ts';

const CAUSE = 'logged, but these files do not show that they were committed';

/** The note under a history that has marked lines. */
export const unconfirmedChanges = (count: number): string =>
  `warning: the changes marked unconfirmed (${count}) were ${CAUSE}. Compare with a server that is serving`;

/** The note for a state that includes unconfirmed transactions. `option` is the way to select a moment. */
export function unconfirmedState(after: Long, option: string): string {
  const zxid = formatZxid(after);
  const advice = `${option} ${zxid} omits them, including any that were acknowledged`;
  return `warning: the transactions after ${zxid} are included. They were ${CAUSE}. ${advice}`;
}
