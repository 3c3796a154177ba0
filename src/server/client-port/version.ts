/** The release of this package, as in its manifest, and its date. */
export const VERSION = '0.8.0';
export const VERSION_DATE = '2026-12-28';
