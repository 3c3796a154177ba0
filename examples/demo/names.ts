/** The parent of the demo's znodes. */
export const PARENT = '/demo';
export const nameOf = (number: number): string => `w${String(number).padStart(7, '0')}`;
