/** False in Bun and Deno, which imitate the modules of Node.js. */
export const IS_NODE_JS = process.versions.bun === undefined && process.versions.deno === undefined;
