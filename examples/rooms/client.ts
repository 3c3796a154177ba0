import { setTimeout as sleep } from 'node:timers/promises';
import type { RoomEvent } from './rooms.ts';
import { MOVED } from './server.ts';

/** A user in a room, who follows it from one instance to the next and misses no line. */
export class RoomClient {
  readonly lines: string[] = [];
  users: readonly string[] = [];
  gaps = 0;
  #socket: WebSocket | undefined;
  #since: string | undefined;
  #isOpen = true;

  /** `instances` stands in for a load balancer. */
  constructor(instances: readonly string[], room: string, user: string) {
    void this.#connect(instances, room, user);
  }

  /** The address of the instance that has let the user in. */
  get owner(): string | undefined {
    return this.#socket && new URL(this.#socket.url).origin;
  }

  say(text: string): void {
    this.#socket?.send(text);
  }

  close(): void {
    this.#isOpen = false;
    this.#socket?.close();
  }

  async #connect(instances: readonly string[], room: string, user: string): Promise<void> {
    for (let turn = 0, next = ''; this.#isOpen; turn++) {
      const query = new URLSearchParams({ user, ...(this.#since && { since: this.#since }) });
      const socket = new WebSocket(`${next || instances[turn % instances.length]}/${room}?${query}`);
      socket.onmessage = ({ data }) => this.#receive(socket, JSON.parse(data));
      const { code, reason } = await new Promise<CloseEvent>((closed) => socket.addEventListener('close', closed));
      this.#socket = undefined;
      next = code === MOVED ? reason : '';
      await sleep(20);
    }
  }

  #receive(socket: WebSocket, event: RoomEvent): void {
    if (!this.#isOpen) socket.close();
    if ('position' in event) this.#since = event.position;
    if (event.type === 'entered') this.#socket = socket;
    else if (event.type === 'line') this.lines.push(`${event.line.user}: ${event.line.text}`);
    else if (event.type === 'present') this.users = event.users;
    else this.gaps++;
  }
}
