import { readFileSync, writeFileSync } from 'node:fs';
import { resolve } from 'node:path';
import { createEnsembleNode, ZabError } from 'zab-ensemble';
import { Counter, Lock, SharedMap, text } from 'zab-ensemble/recipes';
import { explore } from 'zab-ensemble/testing';
import { octetsFromText } from 'zab-ensemble/wire';

/*
 * An application that uses every entry point and every file that the library loads on demand. It writes what it
 * observed to report.json. input.json has four free `ports` and the path of a key `store`.
 */

const { ports, store } = JSON.parse(readFileSync('input.json', 'utf8'));
const [quorumPort, electionPort, adminPort, securePort] = ports;
const host = '127.0.0.1';
const base = { id: 1, servers: [{ id: 1, host, quorumPort, electionPort }] };

async function withNode(options, use) {
  const node = createEnsembleNode({ ...base, ...options });
  try {
    await node.start();
    return await use(node);
  } finally {
    await node.stop();
  }
}

function serve(thread) {
  const clientTls = { pfx: readFileSync(store), passphrase: 'secret', clientAuth: 'none' };
  const options = {
    dataDir: 'data',
    thread,
    admin: { host, port: adminPort },
    clientTls,
    secureClientHost: host,
    secureClientPort: securePort,
  };
  return withNode(options, async (node) => {
    const session = await node.openSession();
    const count = await new Lock(session, '/lock').run(() => new Counter(session, '/count').add(1));
    const refusal = await session.delete('/none').catch((error) => error instanceof ZabError && error.code);
    const map = await SharedMap.open(node, '/map', { codec: text, ordered: true });
    await Promise.all(['b', 'a'].map((key) => map.set(key, key)));
    const listed = map.list().join(' ');
    const page = {};
    for (const path of ['', 'app.js', 'style.css']) {
      const response = await fetch(`http://${host}:${adminPort}/${path}`, { headers: { connection: 'close' } });
      page[path || 'index.html'] = await response.text();
    }
    return { count, refusal, listed, page };
  });
}

const callProcedure = (module) =>
  withNode({ dataDir: 'data', thread: { module: resolve(module) } }, async (node) =>
    (await node.openSession()).call('answer').then(({ result }) => result),
  );

async function main() {
  const scenario = () => Promise.reject(new Error('for the player'));
  const failing = { simulation: { servers: 1 }, duration: 10, faults: [], scenario };
  const exploration = await explore({ ...failing, seeds: 1, player: 'player', print: () => {} }).catch(
    (error) => error,
  );
  const player = readFileSync('player/seed-1.html', 'utf8');
  writeFileSync('procedures.mjs', 'export const procedures = { answer: () => ({ result: 42 }) };');
  const report = {
    inProcess: await serve(false),
    inThread: await serve(true),
    procedure: await callProcedure('procedures.mjs'),
    missingModule: await callProcedure('missing.mjs').catch(({ code, message, stack }) => ({ code, message, stack })),
    exploration: exploration.message,
    playerScript: player.slice(player.lastIndexOf('<script>')),
    octets: octetsFromText('é'),
  };
  writeFileSync('report.json', JSON.stringify(report));
}

main();
