import { beforeEach, expect, test } from 'vitest';
import { Inbox } from '../../../../src/base/util/inbox.ts';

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

test('works for a millisecond per turn, and handles a light message immediately if the queue is empty', () => {
  add('aBcDe');
  expect([handled, turn(), turn(), turn(), turn()]).toEqual(['a', 'aB', 'aBc', 'aBcD', 'aBcDe']);
  add('f');
  expect([handled, deferred]).toEqual(['aBcDef', []]);
});

test('takes its share of the time of a busy application', () => {
  add('ABCDEFGH');
  now += 20;
  expect(turn()).toBe('A');
  now += 20;
  expect([turn(), turn()]).toEqual(['ABCDEF', 'ABCDEFG']);
});

test('handles more light messages in a turn than have arrived', () => {
  add('Abcd');
  expect(turn()).toBe('A');
  add('efg');
  expect(turn()).toBe('Abcde');
});
