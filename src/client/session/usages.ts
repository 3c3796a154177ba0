import { type Usage, WAIT_OPTIONS } from './call-options.ts';

/*
 * The options of the calls of sessions and nodes. Other ZooKeeper clients take a version, a watcher or a mode where
 * these calls take options, so an error shows a correct call.
 */

const ADVICE = Object.freeze({ fence: 'only the writes of recipes take it' });

/** `example` starts with the name of the call. */
function request(example: string, ...own: string[]): Usage {
  return { call: example.slice(0, example.indexOf('(')), takes: [...own, ...WAIT_OPTIONS], advice: ADVICE, example };
}

const read = (call: string): Usage => request(`${call}(path, { watch: listener })`, 'watch');

const operation = (type: string, example: string, ...own: string[]): [string, Usage] => [
  type,
  { call: `The operation ${type}`, takes: ['type', 'path', ...own], example: `{ type: '${type}', path, ${example} }` },
];

export const SESSION_WRITES = [
  'create',
  'createPath',
  'delete',
  'deleteTree',
  'set',
  'setData',
  'setAcl',
  'multi',
  'call',
] as const;

export const CREATE_OPTIONS: readonly string[] = Object.freeze(['mode', 'acl', 'ttl']);

/** The fields of the operations of a multi, by their type. */
export const OPERATIONS: ReadonlyMap<string, Usage> = new Map([
  operation('create', "data, mode: 'ephemeral'", 'data', ...CREATE_OPTIONS),
  operation('delete', 'version: 3', 'version'),
  operation('setData', 'data, version: 3', 'data', 'version'),
  operation('check', 'version: 3', 'version'),
]);

export const USAGES = Object.freeze({
  create: request("create(path, data, { mode: 'ephemeral' })", ...CREATE_OPTIONS),
  set: {
    ...request("set(path, data, { mode: 'ephemeral' })", ...CREATE_OPTIONS),
    advice: { ...ADVICE, version: 'for a compare-and-set use setData(path, data, { version: 3 })' },
  },
  delete: request('delete(path, { version: 3 })', 'version'),
  deleteTree: request('deleteTree(path, { signal })'),
  setData: request('setData(path, data, { version: 3 })', 'version'),
  setAcl: request('setAcl(path, acl, { version: 3 })', 'version'),
  multi: request('multi(operations, { signal })'),
  call: request('call(procedure, args, { signal })'),
  exists: read('exists'),
  getData: read('getData'),
  getChildren: read('getChildren'),
  getAllChildrenNumber: request('getAllChildrenNumber(path, { signal })'),
  getEphemerals: request('getEphemerals(prefix, { signal })'),
  getAcl: request('getAcl(path, { signal })'),
  multiRead: request('multiRead(operations, { signal })'),
  readInMulti: { call: 'An operation of a multiRead', takes: ['type', 'path'] },
  sync: request('sync(path, { signal })'),
  ready: request('ready({ signal })'),
  addAuth: request('addAuth(scheme, credential, { signal })'),
  whoAmI: request('whoAmI({ signal })'),
  getConfig: request('getConfig({ signal })'),
  reconfigure: request('reconfigure({ add: [server], remove: [3] }, { signal })', 'version'),
  removeWatches: request("removeWatches(path, 'any')"),
  watch: { ...request('watch(path, listener, { recursive: true })'), takes: ['recursive', 'capacity', 'signal'] },
  changes: { ...request('changes(path, { since })'), takes: ['since', 'copyIfLost', 'signal'] },
  close: { call: 'close', takes: WAIT_OPTIONS },
  detach: { call: 'detach', takes: WAIT_OPTIONS },
  reached: { call: 'reached', takes: WAIT_OPTIONS },
  nodeSync: { call: 'node.sync', takes: WAIT_OPTIONS },
  nodeLeave: { call: 'node.leave', takes: WAIT_OPTIONS },
} satisfies Record<string, Usage>);
