import { createEnsembleNode } from 'zab-ensemble';

/* An application that hosts a replica, as its users run it: from the built package, without a compiler. */

const [dataDir, clientPort] = process.argv.slice(2);
const servers = [{ id: 1, host: '127.0.0.1', quorumPort: 1, electionPort: 2 }];
await createEnsembleNode({
  id: 1,
  servers,
  standalone: true,
  dataDir,
  clientPort: Number(clientPort),
  clientHost: '127.0.0.1',
}).start();
