import { type Usage, WAIT_OPTIONS } from './call-options.ts';

/*
 * The options of the calls of sessions and nodes. Other ZooKeeper clients take a version, a watcher or a mode where
 * these calls take options, so an error shows a correct call.
 */

const ADVICE = Object.freeze({ fence: 'only the writes of recipes take it' });

/** `example` starts with the name of the call. */
function request(example: string, ...own: string[]): Usage {
  const call = example.slice(0, example.indexOf('('));
  return { call, takes: [...own, ...WAIT_OPTIONS], advice: ADVICE, checks: 'request', example };
}

const read = (call: string): Usage => ({
  ...request(`${call}(path, { watch: listener })`, 'watch'),
  foreign: { own: 'watch', names: ['watcher'] },
});

const CREATE = "create(path, data, { mode: 'ephemeral' })";

export const USAGES = Object.freeze({
  create: request(CREATE, 'mode', 'acl', 'ttl'),
  modeOfCreate: {
    foreign: { own: 'mode', names: ['ephemeral', 'sequence', 'sequential', 'container', 'flags'] },
    example: CREATE,
  },
  delete: request('delete(path, { version: 3 })', 'version'),
  deleteTree: request('deleteTree(path, { signal })'),
  setData: request('setData(path, data, { version: 3 })', 'version'),
  setAcl: request('setAcl(path, acl, { version: 3 })', 'version'),
  multi: request('multi(operations, { signal })'),
  createInMulti: { call: 'An operation of a multi', takes: ['type', 'path', 'data', 'mode', 'acl', 'ttl'] },
  otherInMulti: { call: 'An operation of a multi', takes: ['type', 'path', 'data', 'version'] },
  call: request('call(procedure, args, { signal })'),
  exists: read('exists'),
  getData: read('getData'),
  getChildren: read('getChildren'),
  getAllChildrenNumber: request('getAllChildrenNumber(path, { signal })'),
  getEphemerals: request('getEphemerals(prefix, { signal })'),
  getAcl: request('getAcl(path, { signal })'),
  multiRead: request('multiRead(operations, { signal })'),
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
  // The usage of `create` warns for `set`, and the rules of a session's options for the other two.
  set: { checks: 'request', example: 'set(path, data, { timeout: 1000 })' },
  openSession: { checks: 'request', example: 'openSession({ timeout: 10_000 })' },
  connect: { checks: 'request', example: "connect('host:2181', { timeout: 10_000 })" },
} satisfies Record<string, Usage>);
