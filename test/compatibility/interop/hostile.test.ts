import { afterAll, beforeAll, expect, test } from 'vitest';
import { type Case, type Expected, fatalCases, requestCases } from '../../unit/server/client-port/hostile/cases.ts';
import { handshakes, outcomeOf } from '../../unit/server/client-port/hostile/handshakes.ts';
import { Foe } from '../../unit/server/client-port/hostile/play.ts';
import { apacheTarget, type Running } from './differential/servers.ts';
import { RawClient } from './raw.ts';

/*
 * The rules that hostile requests are judged by (test/unit/server/client-port/hostile/rules.ts), held against Apache
 * ZooKeeper 3.8.0: it must answer by them, but where it breaks. Left out is what would take too long or end it: an ACL
 * of 30,000 entries, which it looks at pair by pair for ten seconds, and a check outside a multi, with which it spoils
 * its log (docs/internals/protocol/transactions.md).
 */

interface Break {
  readonly what: string;
  readonly why: string;
  readonly matches: (one: Case, answer: Expected) => boolean;
}

const named = (pattern: RegExp) => (one: Case) => pattern.test(one.name);

const BREAKS: readonly Break[] = [
  {
    what: 'an ACL entry without a scheme or an id is -5',
    why: 'it comes upon the null by accident; to us it is an entry that is not well formed, -114',
    matches: named(/acl: (?:open and )?\w+:(?:null|anyone)$/),
  },
  { what: 'IPv6 in an ACL is -114', why: 'it knows IPv4 only', matches: named(/acl: ip:::1\/64$/) },
  {
    what: 'a list of -2 entries, or fewer, is empty',
    why: 'to us it is a body that can’t be read, -5, as a string of such a length is to both',
    matches: named(/(?:acl|data|exist|child|persistent|persistentRecursive): length (?:-2|MIN)$/),
  },
  {
    what: 'a null path is synchronised, watched or not watched',
    why: 'to us it is a body that can’t be read',
    matches: named(/^(?:sync|addWatch|removeWatches), path: null$/),
  },
  {
    what: 'null paths are watched persistently',
    why: 'to us they are a list that can’t be read',
    matches: named(/^setWatches2, persistent(?:Recursive)?: .*null path$/),
  },
  {
    what: 'watch kinds 4 and 5 are -5',
    why: 'ours are those of later versions',
    matches: named(/Watches, kind: [45]$/),
  },
  {
    what: 'a checkWatches of a path that does not begin with a slash is -5',
    why: 'while anybody has a recursive watch; else -121, as ours',
    matches: named(/^checkWatches, path: "(?!\/)/),
  },
  {
    what: 'TTL flags on another create fail a multi as a whole',
    why: 'by accident, and what it had prepared of the parts before stays for a while; ours is the error of the part',
    matches: named(/^create(?:2|Container)? in a multi, flags: [56]$/),
  },
  {
    what: 'what is a server’s own is taken from clients, and the answer to no operation at all may be followed by others',
    why: 'ours closes the connection behind -6 always',
    matches: named(/^operation (?:20|-1|-10|-2|-12|0|10|23|99|108|1000|-?\d{10}) /),
  },
  {
    what: 'an identity may be of any length',
    why: 'ours must fit into the requests that it travels with',
    matches: named(/^auth, auth: 900,000 bytes$/),
  },
];

let apache: Running;
beforeAll(async () => {
  apache = await apacheTarget('Apache');
});
afterAll(() => apache.stop());

test('Apache ZooKeeper answers hostile requests by the same rules, except where it fails', async () => {
  const foe = new Foe(apache.target.ports[0]);
  const cases = [...requestCases(), ...fatalCases()].filter(({ name }) => !name.includes('30,000 different entries'));
  const broken = new Map<Break, number>();
  const unexplained: string[] = [];
  for (const one of cases) {
    const answer = await foe.answer(one);
    if (JSON.stringify(answer) === JSON.stringify(one.expected)) continue;
    const known = BREAKS.find(({ matches }) => matches(one, answer));
    if (known === undefined)
      unexplained.push(`${one.name}: ${JSON.stringify(answer)} instead of ${JSON.stringify(one.expected)}`);
    else broken.set(known, (broken.get(known) ?? 0) + 1);
  }
  const list = [...broken].map(([{ what, why }, times]) => `  ${times} times: ${what} (${why})`);
  console.log([`${cases.length} hostile requests to Apache ZooKeeper; where it breaks:`, ...list].join('\n'));
  expect(unexplained).toEqual([]);
  // A listed failure that no longer occurs must be removed from the list.
  expect(BREAKS.filter((one) => !broken.has(one)).map(({ what }) => what)).toEqual([]);
});

test('Apache ZooKeeper handles first frames as our server does', async () => {
  const [port] = apache.target.ports;
  const victim = await RawClient.connect(port, { timeout: 600_000 });
  for (const handshake of handshakes(victim))
    expect(await outcomeOf(port, handshake), handshake.name).toBe(handshake.expected);
  await victim.drop();
});
