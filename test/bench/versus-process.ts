import type { EnsembleNode, FleetOptions } from 'zab-ensemble';
import { answerCalls } from '../../examples/support/processes.ts';
import { leanEtcdClient } from './etcd-lean.ts';
import { type Operations, perform, VALUE, type Work } from './versus-work.ts';

/*
 * An application of the row `versus`: an instance of a fleet, or a client of etcd. It loads only the library of its
 * side.
 */

let node: EnsembleNode;
let operations: Operations;

const handlers = {
  async startInstance(options: FleetOptions) {
    const { createEnsembleNode } = await import('zab-ensemble');
    node = await createEnsembleNode({ ...options, logger: () => {} });
  },
  role: () => node.role,
  async useInstance() {
    const { Lock } = await import('zab-ensemble/recipes');
    await node.session.create('/key', VALUE);
    const lock = new Lock(node.session, '/lock');
    operations = {
      write: () => node.session.setData('/key', VALUE),
      read: () => node.sync().then(() => node.tree.getData('/key').text()),
      lock: () => lock.run(() => {}),
    };
  },
  async useEtcd3(url: string) {
    const { Etcd3 } = await import('etcd3');
    const client = new Etcd3({ hosts: url });
    operations = {
      write: () => client.put('key').value(VALUE).exec(),
      read: () => client.get('key').string(),
      lock: () => client.lock('lock').do(() => {}),
    };
    await operations.write();
  },
  async useLeanClient(url: string) {
    operations = await leanEtcdClient(url);
    await operations.write();
  },
  perform: (work: Work) => perform(operations, work),
};

export type VersusHandlers = typeof handlers;
answerCalls(handlers);
