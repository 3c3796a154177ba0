import { createEnsembleNode, type EnsembleNode, type EnsembleNodeOptions, type JoinOptions } from 'zab-ensemble';
import { answerCalls } from '../support/processes.ts';
import { PARENT } from './names.ts';

/* One replica of the elastic demo, in a process of its own. */

let node: EnsembleNode;
let joined: JoinOptions;

const handlers = {
  /** Returns once the process has loaded its code, so that loading is not measured. */
  loaded: (): boolean => true,
  begin: async (options: EnsembleNodeOptions): Promise<void> => {
    node = createEnsembleNode(options);
    await node.start();
  },
  join: async (options: JoinOptions): Promise<void> => {
    joined = options;
    node = await createEnsembleNode(options);
  },
  restart: async (): Promise<void> => {
    await node.stop();
    node = await createEnsembleNode(joined);
  },
  members: (): number => node.members.servers.length,
  leave: (): Promise<void> => node.leave(),
  stop: (): Promise<void> => node.stop(),
  names: async (): Promise<string[]> => {
    await node.sync();
    return node.tree.getChildren(PARENT) ?? [];
  },
};
export type ElasticHandlers = typeof handlers;

answerCalls(handlers);
