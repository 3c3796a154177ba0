import { pathToFileURL } from 'node:url';
import { type Ports, SETUPS, startServer } from './setups.ts';
import { declared } from './vitest-shim.ts';

/* The process of one example, which is `example.js` in the working directory. */

const { section, ports, isFragment } = JSON.parse(process.argv.pop()!) as {
  section: string;
  ports: Ports;
  isFragment: boolean;
};

process.on('warning', (warning) => {
  if (warning.name === 'ZabWarning') throw warning;
});

if (isFragment) {
  const node = await startServer(ports);
  Object.assign(globalThis, { node, session: node.session });
}
await SETUPS[section]?.(ports);
await import(pathToFileURL('example.js').href);
for (const run of declared) await run();
process.exit(0);
