/** The release of this package, as in its manifest, and its date. */
export const VERSION = '0.7.0';
export const VERSION_DATE = '2026-12-28';
