import { answerCalls } from '../support/processes.ts';
import { ReplicaProcess } from '../support/replica.ts';
import { follow } from './read-model.ts';

/* A replica's process that keeps the read model. */

const replica = new ReplicaProcess();
const handlers = { ...replica.handlers, follow: (file: string): void => void follow(replica.node, file) };
export type Handlers = typeof handlers;

answerCalls(handlers);
