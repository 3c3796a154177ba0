import { join } from 'node:path';
import {
  connect,
  createEnsembleNode,
  type EnsembleNode,
  type EnsembleNodeOptions,
  type Session,
  type SessionOptions,
} from 'zab-ensemble';
import { createTestEnsemble, type TestEnsemble } from 'zab-ensemble/testing';
import { removeDirectory, temporaryDirectory } from '../../support/directories.ts';
import { procedures } from './procedures.mjs';

/** The interface by which a case reaches the tree. */
export type Through = 'node' | 'thread' | 'network' | 'testing' | 'cli' | 'http';

const COMMON = { logger: (): void => {}, containerCheckInterval: 100 };

const OPTIONS = {
  node: { procedures },
  thread: { thread: { module: new URL('procedures.mjs', import.meta.url) } },
  network: { procedures, clientPort: 0, maxClientCnxns: 0 },
  cli: { clientPort: 0 },
  http: { admin: { port: 0 }, prometheus: { port: 0 } },
} satisfies Record<string, Partial<EnsembleNodeOptions>>;

/** A single server on files, or a follower of a test fleet. It runs in this process, so its CPU time counts. */
export class Server {
  readonly directory: string;
  node!: EnsembleNode;
  session!: Session;
  #ensemble: TestEnsemble | undefined;

  constructor(
    readonly through: Through,
    folder?: string,
  ) {
    this.directory = temporaryDirectory('bench-width', { parent: folder });
  }

  get dataDir(): string {
    return join(this.directory, 'data');
  }

  get address(): string {
    return `127.0.0.1:${this.node.ports.client}`;
  }

  async start(): Promise<this> {
    if (this.through === 'testing') {
      this.#ensemble = await createTestEnsemble({ ...COMMON, fleet: true, procedures });
      [this.node] = await this.#ensemble.followers();
    } else this.node = await createEnsembleNode({ ...COMMON, dataDir: this.dataDir, ...OPTIONS[this.through] });
    this.session = this.through === 'network' ? await this.openSession() : this.node.session;
    return this;
  }

  openSession(options: SessionOptions = {}): Promise<Session> {
    return this.through === 'network' ? connect(this.address, options) : this.node.openSession(options);
  }

  /** Keeps the files, so that the server can start again. */
  async stop(): Promise<void> {
    if (this.through === 'network') await this.session.close();
    await (this.#ensemble?.close() ?? this.node.stop());
  }

  async close(): Promise<void> {
    await this.stop();
    removeDirectory(this.directory);
  }
}
