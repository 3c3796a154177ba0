/** Loads node-forge on the first call. */
export function loadForge(): typeof import('node-forge');
