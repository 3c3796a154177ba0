import { createEnsembleNode } from '../../../../src/index.ts';

/* Creates an ephemeral znode through `node.session`, prints what resumes the session if asked to, and waits. */

const [options, how] = process.argv.slice(2);
const node = await createEnsembleNode(JSON.parse(options) as { dataDir: string });
const { session } = node;
await session.create('/held', '', { mode: 'ephemeral' });
const source = how === 'current' ? { ...session.current! } : session;
const saved = how === 'saved' || how === 'current' ? { id: source.id, password: source.password } : {};
if (how === 'detached') await session.detach();
if (how === 'stopped') await node.stop();
if (how === 'logged') console.error(session, JSON.stringify(session.current));
console.log(JSON.stringify(saved));
setInterval(() => {}, 1000);
