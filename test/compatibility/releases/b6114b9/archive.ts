import {
  backup,
  createEnsembleNode,
  fileStorage,
  history,
  Long,
  lineLogger,
  openAt,
  PastTree,
  ProcedureError,
  restore,
  ZabError,
} from 'zab-ensemble';

/* Procedures, the past of a data directory, a backup and its restore. */

const show = (title: string, ...values: unknown[]): void => console.log(title, JSON.stringify(values));

const alone = { id: 1, standalone: true, servers: [{ id: 1, host: '127.0.0.1', quorumPort: 1, electionPort: 2 }] };
const lines: string[] = [];
const node = createEnsembleNode({
  ...alone,
  dataDir: 'data',
  dataLogDir: 'log',
  logger: lineLogger({ format: 'json', write: (line) => void lines.push(line) }),
  procedures: {
    shout: (tree) => ({
      operations: [{ type: 'setData', path: '/a', data: `${tree.getData('/a')?.text()}!` }],
      result: 'done',
    }),
    fail: () => {
      throw new Error('no');
    },
  },
});
await node.start();
const session = await node.openSession();
const { stat } = await session.create('/a', 'one');
show(
  'call',
  (await session.call('shout', null)).result,
  await session.call('fail', null).catch((error: unknown) => error instanceof ProcedureError),
);
await session.close();

const past = await openAt('data', { zxid: stat.czxid });
show('past', past instanceof PastTree, past.getData('/a')?.text(), past.damage);
for await (const { type, path } of history('data', '/a')) show('history', type, path);
const early = await backup('data', 'backups', { moment: { zxid: stat.czxid } });
const latest = await backup('data', 'backups');
show(
  'backup',
  Long.isLong(latest.zxid),
  latest.zxid.equals(node.tree.lastZxid),
  latest.znodes,
  latest.sessions,
  early.sessions,
);
await node.stop();
show(
  'logged',
  lines.some((line) => JSON.parse(line).level === 'info'),
);

for (const [dataDir, source] of Object.entries({ newest: 'backups', early: early.file })) {
  const { znodes } = await restore(source, dataDir);
  const storage = fileStorage({ dataDir });
  const restored = createEnsembleNode({ ...alone, storage });
  await restored.start();
  show('restored', znodes, restored.tree.getData('/a')?.text(), typeof storage.keepConfig);
  await restored.stop();
}
show('not empty', await restore('backups', 'data').catch((error: unknown) => error instanceof ZabError && error.code));
