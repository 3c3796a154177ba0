/** The release of this package, as in its manifest, and its date. */
export const VERSION = '0.9.0';
export const VERSION_DATE = '2027-01-09';
