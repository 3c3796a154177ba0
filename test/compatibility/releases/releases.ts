/** This folder has the archives of every release, under the name of its commit. */
export const releases = import.meta.dirname;

/** This version runs beside that release, and runs the programs of its tutorial. */
export const PREVIOUS = { version: '0.8.0', commit: 'dbb94588' };

/** The release before that one, which this version refuses. */
export const TOO_OLD = { version: '0.7.0', commit: '2246a102' };
