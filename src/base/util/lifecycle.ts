import { assert } from './assert.ts';

/** For each state, the states that can follow it. */
export type Transitions<State extends string> = Readonly<Record<State, readonly State[]>>;

/** A state that changes only by the given transitions. */
export class Lifecycle<State extends string> {
  readonly #transitions: Transitions<State>;
  #state: State;

  constructor(transitions: Transitions<State>, initial: NoInfer<State>) {
    this.#transitions = transitions;
    this.#state = initial;
  }

  get state(): State {
    return this.#state;
  }

  canEnter(next: State): boolean {
    return this.#transitions[this.#state].includes(next);
  }

  enter(next: State): void {
    assert(this.canEnter(next), `illegal transition from ${this.#state} to ${next}`);
    this.#state = next;
  }
}
