import { expect, it } from 'vitest';
import { itEnforces, runCase } from './contract.ts';
import { LINK_BREACHES } from './link-breaches.ts';
import { SERVER_BREACHES } from './server-breaches.ts';
import { type Fault, onLink, onOpen, suiteWith } from './transport-faults.ts';

itEnforces({
  file: 'transport.ts',
  suite: suiteWith,
  harmless: onLink(() => ({})),
  breaches: { ...LINK_BREACHES, ...SERVER_BREACHES },
  noDuty: [
    'can show the progress of a handshake',
    'A transport can pass it after invalid input',
    'Where a server of the ensemble listens',
    "The peer's address, for logs",
    'With both counts and `leaderTimeout`',
    'The events of a link',
    'has the standard codecs',
    'The events that a transport reports',
    'can be reported repeatedly',
    'What a replica passes',
    'All servers of the ensemble',
    "The ensemble's election algorithm",
    'This lets a server that is joining',
    'A transport that is listening',
    'can be lost with its link',
    'A transport can ignore it',
    'a server of another ensemble',
    'has gone silent',
    'Without this method',
    'Opens ports or joins a network',
    'Test an implementation',
  ],
  unseen: [
    'A host name or an IP address',
    'sent in one write',
    'Never blocks',
    'even if a message is incomplete',
    'all messages that one chunk of bytes completed',
    'The network has accepted everything',
    'a name that does not resolve yet',
    'only after a backoff',
    'opened before the old one closes',
    'no handle is left',
  ],
});

const opens = (fault: Fault): Promise<void> => runCase(suiteWith(fault), 'open calls back once');

it('accepts undefined for no error', () =>
  opens(onOpen((t, o, h, done) => t.open(o, h, (_, open) => done(undefined as never, open)))));

it('accepts an async open that calls back', () => opens(onOpen(async (t, ...args) => t.open(...args))));

it.each<[string, Fault]>([
  ['open returned a promise and has not called back', onOpen(async () => ({}))],
  ['returned a promise that rejected with Error: no port', onOpen(() => Promise.reject(new Error('no port')))],
  ['neither an error nor a transport', onOpen((_t, o, _h, done) => o.clock.defer(() => done(null)))],
])('names the mistake: %s', (message, fault) => expect(opens(fault)).rejects.toThrow(message));
