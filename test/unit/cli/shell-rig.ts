import { once } from 'node:events';
import { type AddressInfo, connect, createServer, type Socket } from 'node:net';
import { PassThrough, Writable } from 'node:stream';
import { runShell } from '../../../src/cli/shell/shell.ts';
import { eventually } from '../../support/waiting.ts';

/** A stream that keeps what is written to it. */
export class Capture extends Writable {
  bytes = Buffer.alloc(0);
  readonly columns = 80;

  constructor(readonly isTTY = false) {
    super();
  }

  get text(): string {
    return this.bytes.toString();
  }

  override _write(chunk: Buffer, _encoding: string, done: () => void): void {
    this.bytes = Buffer.concat([this.bytes, chunk]);
    done();
  }
}

export interface ShellResult {
  readonly code: number;
  readonly stdout: string;
  readonly stderr: string;
  readonly bytes: Buffer;
}

/** Runs the shell in this process, with pipes as its streams. */
export async function shell(args: readonly string[], input: string | Uint8Array = ''): Promise<ShellResult> {
  const [stdout, stderr] = [new Capture(), new Capture()];
  const code = await runShell(args, '1.0', { stdin: new PassThrough().end(input), stdout, stderr });
  return { code, stdout: stdout.text, stderr: stderr.text, bytes: stdout.bytes };
}

/** The shell in this process, with a terminal as its streams. */
export class TerminalShell {
  readonly ended: Promise<number>;
  readonly #stdin = Object.assign(new PassThrough(), { isTTY: true });
  readonly #screen = new Capture(true);

  constructor(...args: readonly string[]) {
    this.ended = runShell(args, '1.0', { stdin: this.#stdin, stdout: this.#screen, stderr: this.#screen });
  }

  /** Types keys and waits until the screen shows these texts in order. Resolves to the new output. */
  async type(keys: string, ...texts: readonly string[]): Promise<string> {
    this.#stdin.write(keys);
    await eventually(`the screen shows ${texts}`, () => {
      let at = 0;
      return texts.every((text) => {
        at = this.#screen.text.indexOf(text, at);
        return at !== -1;
      });
    });
    const { text } = this.#screen;
    this.#screen.bytes = Buffer.alloc(0);
    return text;
  }
}

/** A proxy that can stop passing requests on, as a server that hangs. */
export class StallingProxy implements Disposable {
  isStalled = false;
  /** The requests that were not passed on, as text. */
  dropped = '';
  readonly #sockets = new Set<Socket>();
  readonly #server = createServer();

  static async before(address: string): Promise<StallingProxy> {
    const proxy = new StallingProxy();
    proxy.#server.on('connection', (client) => {
      const server = connect(Number(address.split(':')[1]), '127.0.0.1');
      for (const socket of [client, server]) proxy.#sockets.add(socket.on('error', () => {}));
      client.on('data', (chunk) => {
        if (proxy.isStalled) proxy.dropped += chunk;
        else server.write(chunk);
      });
      server.pipe(client);
    });
    await once(proxy.#server.listen(0, '127.0.0.1'), 'listening');
    return proxy;
  }

  get address(): string {
    return `127.0.0.1:${(this.#server.address() as AddressInfo).port}`;
  }

  disconnect(): void {
    for (const socket of this.#sockets) socket.destroy();
  }

  [Symbol.dispose](): void {
    this.disconnect();
    this.#server.close();
  }
}
