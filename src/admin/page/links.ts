/** The URL of a znode on this page, now or at the time `at`. */
export const linkTo = (path: string, at: number | undefined): string =>
  `#/tree${path.split('/').map(encodeURIComponent).join('/')}${at === undefined ? '' : `?at=${at}`}`;
