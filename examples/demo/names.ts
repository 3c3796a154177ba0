/** The parent of the demo's znodes. */
export const FOLDER = '/demo';
export const nameOf = (number: number): string => `w${String(number).padStart(7, '0')}`;
