/** A past moment. A zxid selects one of several transactions with the same time. */
export interface Moment {
  readonly time: number;
  readonly zxid?: string;
}

/** The URL of a znode on this page, now or in the past. */
export function linkTo(path: string, at?: Moment): string {
  const query = at === undefined ? '' : `?at=${at.time}${at.zxid === undefined ? '' : `&zxid=${at.zxid}`}`;
  return `#/tree${path.split('/').map(encodeURIComponent).join('/')}${query}`;
}

/** The moment in the query of such a URL. */
export function momentIn(query: string | undefined): Moment | undefined {
  const parameters = new URLSearchParams(query);
  const time = parameters.get('at');
  return time === null ? undefined : { time: Number(time), zxid: parameters.get('zxid') ?? undefined };
}

/** The parameter `at` of the server's routes. */
export const atParameter = (at: Moment | undefined): string | number | undefined => at?.zxid ?? at?.time;

/** The URL of a recipe on this page. */
export const linkToRecipe = (kind: string, path: string): string =>
  `#/application/${kind}${path.split('/').map(encodeURIComponent).join('/')}`;
