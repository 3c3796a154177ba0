/** The exemptions that hide a defect of the product. docs/internals/exemptions.md lists all with their reasons. */
export const EXEMPTIONS = ['shutdown-keeps-vote', 'votes-share-machine'] as const;

export type Exemption = (typeof EXEMPTIONS)[number];

/** Those that are not granted in this process. */
export const WITHDRAWN = new Set<Exemption>();

export const exempt = (name: Exemption): boolean => !WITHDRAWN.has(name);
