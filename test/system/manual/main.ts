import { pathToFileURL } from 'node:url';
import { type Ports, SETUPS, startServer } from './setups.ts';
import { declared } from './vitest-shim.ts';
import { warningsIn } from './warnings.ts';

/* The process of one example, which is `example.js` in the working directory. */

const { section, ports, isFragment } = JSON.parse(process.argv.pop()!) as {
  section: string;
  ports: Ports;
  isFragment: boolean;
};

const print = console.error;
console.error = (...parts) => {
  print(...parts);
  if (warningsIn(String(parts[0])).length > 0) process.exit(1);
};

if (isFragment) {
  const node = await startServer(ports);
  Object.assign(globalThis, { node, session: node.session });
}
await SETUPS[section]?.(ports);
await import(pathToFileURL('example.js').href);
for (const run of declared) await run();
process.exit(0);
