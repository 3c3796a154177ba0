/* Which releases can run in one fleet (docs/internals/protocol/discovery.md#releases). */

/** The number of this release's protocol, which is the minor version of the package. */
export const PROTOCOL = 9;

/** How to get from a release that is too old to this one. */
export const HOW_TO_UPGRADE = `Upgrade the fleet through 0.${PROTOCOL - 1}.0, or stop all instances and start them again on their data directories`;

/**
 * Why the sender of a status cannot run beside this instance, as the predicate of a sentence. Undefined if it can. A
 * status of 0.7.0 or earlier has no number.
 */
export function incompatibilityOf({ protocol = 0 }: { readonly protocol?: number }): string | undefined {
  if (protocol < PROTOCOL - 1) return `runs a release that is too old to run beside 0.${PROTOCOL}.0. ${HOW_TO_UPGRADE}`;
  if (protocol <= PROTOCOL + 1) return undefined;
  return `runs 0.${protocol}.0, which is too new to run beside 0.${PROTOCOL}.0. Change the release by one step at a time, or stop all instances and start them again on their data directories`;
}
