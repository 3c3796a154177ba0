import { answerCalls } from '../../../../examples/support/processes.ts';
import { createEnsembleNode, type EnsembleNode, fileStorage, type ServerSpec } from '../../../../src/index.ts';
import { contents, Writer } from '../client.ts';

/* A replica in a process of its own, with a writer on it, steered by the test (see `answerCalls`). */

let node: EnsembleNode;
let writer: Writer | undefined;
/** The events that this process has sent, those that its change stream has delivered, and the errors of both. */
const bus = { sent: [] as string[], delivered: [] as string[], errors: [] as string[] };
let senders: Promise<unknown> | undefined;
const lines: string[] = [];

const handlers = {
  start: async ({
    id,
    servers,
    dataDir,
    tickTime,
  }: {
    id: number;
    servers: ServerSpec[];
    dataDir: string;
    tickTime: number;
  }): Promise<void> => {
    node = createEnsembleNode({
      id,
      servers,
      tickTime,
      maxSessionTimeout: 60_000,
      logger: (_level, text) => void lines.push(text),
      storage: fileStorage({ dataDir, preAllocSize: 64 * 1024 }),
    });
    node.on('fatal', (error) => {
      console.error(error);
      process.exit(1);
    });
    await node.start();
  },
  status: () => ({
    serving: node.serving,
    leaderId: node.leaderId,
    epoch: node.epoch,
    written: (writer?.acknowledged.size ?? 0) + bus.sent.length,
  }),
  write: ({ name, width }: { name: string; width: number }): void => {
    writer = Writer.on(name, () => node, width);
  },
  /** Ends the writer; what it was told, path by path. */
  written: async (): Promise<[path: string, czxid: string][]> => {
    await writer?.stop();
    return [...(writer?.acknowledged ?? [])];
  },
  /** Follows `/bus`, and sets it to one event after another, `width` at a time. */
  broadcast: async ({ name, width }: { name: string; width: number }): Promise<void> => {
    const session = await node.openSession({ timeout: 60_000, transparentFailover: true });
    const failed = (error: unknown): void => void bus.errors.push(String(error));
    const follow = async (): Promise<void> => {
      for await (const { changes } of node.changes('/bus', { since: node.tree.lastZxid }))
        for (const { data } of changes) bus.delivered.push(new TextDecoder().decode(data!));
    };
    const send = async (sender: number): Promise<void> => {
      for (let n = 0; n === 0 || senders !== undefined; n++) {
        const event = `${name} ${sender} ${n}`;
        await session.set('/bus', event).then(() => bus.sent.push(event), failed);
      }
    };
    follow().catch(failed);
    senders = Promise.all(Array.from({ length: width }, (_, i) => send(i)));
  },
  endBroadcast: async (): Promise<void> => {
    const running = senders;
    senders = undefined;
    await running;
  },
  bus: () => bus,
  lines: (pattern: string): string[] => lines.filter((line) => new RegExp(pattern).test(line)),
  sync: async (): Promise<string> => (await node.sync()).toString(),
  tree: (): string[] => contents(node),
  stop: (): Promise<void> => node.stop(),
};
export type ReplicaHandlers = typeof handlers;

answerCalls(handlers);
