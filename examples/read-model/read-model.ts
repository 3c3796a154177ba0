import { existsSync, readFileSync, renameSync, writeFileSync } from 'node:fs';
import type { EnsembleNode, ZnodeChange } from 'zab-ensemble';

// A read model of /orders in a JSON file. The file holds the data and the stream's position together, so
// after a crash the stream repeats exactly the changes that the file lacks.

export interface Model {
  position?: string;
  /** The data of each znode, by path. */
  orders: Record<string, string>;
  /** How often an order has changed since the last copy. A lost or repeated change would make it wrong. */
  amendments: number;
}

const SAVE_DELAY = 100;

const empty = (): Model => ({ orders: {}, amendments: 0 });

export const load = (file: string): Model => (existsSync(file) ? JSON.parse(readFileSync(file, 'utf8')) : empty());

function apply(model: Model, { type, path, data }: ZnodeChange): void {
  if (type === 'deleted') delete model.orders[path];
  else if (type !== 'aclChanged') model.orders[path] = Buffer.from(data ?? []).toString();
  if (type === 'dataChanged') model.amendments++;
}

/** Keeps the file up to date until the node stops. */
export async function follow(node: EnsembleNode, file: string): Promise<void> {
  let model = load(file);
  let timer: NodeJS.Timeout | undefined;
  const save = (): void => {
    clearTimeout(timer);
    timer = undefined;
    writeFileSync(`${file}.tmp`, JSON.stringify(model), { flush: true });
    renameSync(`${file}.tmp`, file);
  };

  const stream = node.changes('/orders', { since: model.position, copyIfLost: true });
  for await (const { position, isCopy, changes } of stream) {
    if (isCopy) model = empty(); // the first start, or the log no longer reaches back to the position
    for (const change of changes) apply(model, change);
    model.position = position;
    timer ??= setTimeout(save, SAVE_DELAY); // one write for many transactions
  }
  save();
}
