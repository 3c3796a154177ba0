/** The owner of each item. */
export type Plan = Readonly<Record<string, string>>;

/**
 * Assigns items to members so that their counts differ by at most one, moving as few items as possible. Returns the
 * same plan if it needs no change.
 */
export function divide(items: readonly string[], members: readonly string[], plan: Plan): Plan {
  if (members.length === 0) return plan;
  const kept = new Map(members.map((member) => [member, [] as string[]]));
  const free: string[] = [];
  for (const item of items) {
    const owner = ownerIn(plan, item);
    ((owner !== undefined && kept.get(owner)) || free).push(item);
  }
  const least = Math.floor(items.length / members.length);
  let larger = items.length % members.length;
  // If the items do not divide evenly, the members with the most items keep the extra ones.
  const most = [...kept].sort(([a, x], [b, y]) => y.length - x.length || (a < b ? -1 : 1));
  const quotas = most.map(([member, own]) => ({ member, own, quota: least + (larger-- > 0 ? 1 : 0) }));
  for (const { own, quota } of quotas) free.push(...own.splice(quota));
  for (const { own, quota } of quotas) own.push(...free.splice(0, quota - own.length));
  const next = Object.fromEntries(quotas.flatMap(({ member, own }) => own.map((item) => [item, member])));
  const isSame = Object.keys(plan).length === items.length && items.every((item) => ownerIn(plan, item) === next[item]);
  return isSame ? plan : next;
}

const ownerIn = (plan: Plan, item: string): string | undefined => (Object.hasOwn(plan, item) ? plan[item] : undefined);
