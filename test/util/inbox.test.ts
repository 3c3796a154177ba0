import { beforeEach, expect, test } from 'vitest';
import { Inbox } from '../../src/util/inbox.ts';

let now = 0;
let deferred: (() => void)[];
let handled: string;
let inbox: Inbox;
beforeEach(() => {
  deferred = [];
  handled = '';
  inbox = new Inbox({ now: () => now, defer: (fn) => void deferred.push(fn) });
});

/** Capital letters are heavy. Each message takes 1 ms. */
function add(names: string): void {
  for (const name of names) {
    inbox.add(() => {
      handled += name;
      now++;
    }, name < 'a');
  }
}

function turn(): string {
  for (const fn of deferred.splice(0)) fn();
  return handled;
}

test('handles one heavy message in a turn, and light ones as soon as the order allows', () => {
  add('aBcDe');
  expect([handled, turn(), turn(), turn()]).toEqual(['a', 'aB', 'aBcD', 'aBcDe']);
  add('f');
  expect([handled, deferred]).toEqual(['aBcDef', []]);
});

test('takes its share of the time of a busy application', () => {
  add('ABCDEFGH');
  now += 20;
  expect([turn(), turn()]).toEqual(['ABCDE', 'ABCDEF']);
});
