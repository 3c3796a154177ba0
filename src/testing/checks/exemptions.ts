/*
 * Every case in which a check of the simulator accepts what its rule forbids, or in which a fault is withheld. The code
 * that grants one calls `exempt`, so a search for the name finds it. `npm run sim -- --strict NAME` runs without it.
 */

/** These hide a defect of the product. Its fix deletes the entry. */
const DEFECTS = {
  'shutdown-keeps-vote':
    'A shutdown can resolve without a warning although a majority still needs its disk. That instance is then restarted instead of deleted.',
  'votes-share-machine':
    'The autopilot can put a majority of the votes on one machine of three. That machine then returns instead of being lost.',
  'grace-after-pause':
    'A holder that wakes from a pause keeps a clear signal for up to a third of its timeout, even if its session has expired.',
  'recipes-at-limit':
    'A recipe does not repeat a release or a read that was refused with OVERLOADED, so recipes run only below `maxOutstanding`.',
} as const;

/** These are limits of what the product promises, or of what a check can know. */
const LIMITS = {
  'paused-holder': 'A paused process cannot abort a signal.',
  'clock-drift': "The promise of a hold ends if another clock runs twice as fast as the holder's.",
  'observer-progress':
    'In a fleet an observer acknowledges what it has stored, for the autopilot. CommittedOnQuorum still does not count it.',
  'common-instance':
    'Any two answers of discovery share an instance, unless fewer than twice `voters` disks ever exist.',
  'majority-of-disks': 'A majority of the voters keeps its disks, in every membership that is stored or requested.',
  'few-voters':
    'One or two voters tolerate no sudden loss, not even of a spare, which the leader might be about to give a vote.',
} as const;

export const EXEMPTIONS = { ...DEFECTS, ...LIMITS };

export type Exemption = keyof typeof EXEMPTIONS;

/** The exemptions that are not granted in this process. */
export const WITHDRAWN = new Set<Exemption>();

export const exempt = (name: Exemption): boolean => !WITHDRAWN.has(name);
