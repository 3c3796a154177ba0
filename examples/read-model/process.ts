import { createEnsembleNode, type FleetOptions } from 'zab-ensemble';
import { answerCalls } from '../support/processes.ts';
import { follow } from './read-model.ts';

/* The instance that keeps the read model. */

const handlers = {
  async start({ file, options }: { file: string; options: FleetOptions }): Promise<void> {
    const node = await createEnsembleNode(options);
    void follow(node, file);
  },
};
export type Handlers = typeof handlers;

answerCalls(handlers);
