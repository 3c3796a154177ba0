import { readdirSync, rmSync } from 'node:fs';
import { join } from 'node:path';
import { createEnsembleNode } from '../../../../src/index.ts';

/* A node that loses the lock of its directory, which stops its replica for good. */

const [options, handler] = [JSON.parse(process.argv[2]), process.argv[3]];
// An application has something that keeps its process alive, such as a server.
const alive = setInterval(() => {}, 1000);
const survive = (error: Error & { code?: string }): void => {
  console.log(`handled ${error.code}`);
  clearInterval(alive);
};

try {
  const node = await createEnsembleNode(options);
  await node.start();
  if (handler === 'fatal') node.on('fatal', survive);
  if (handler === 'closed') node.closed.catch(survive);
  for (const name of readdirSync(options.dataDir)) if (name.includes('.lock')) rmSync(join(options.dataDir, name));
  // The replica fails at its first write after the storage has noticed.
  const write = (): void =>
    void node.session.set('/a', '').then(
      () => setTimeout(write, 100),
      () => {},
    );
  write();
} catch (error) {
  survive(error as Error);
}
