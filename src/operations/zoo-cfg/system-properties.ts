import { parseWord } from '../../server/client-port/four-letter.ts';
import { NODE_SETTINGS } from '../../server/options/settings.ts';
import { ALGORITHM_RULE, algorithmOf, hashLengthOf } from '../../tree/digest-id.ts';
import type { KeysOf, Setting } from './draft.ts';
import { systemFlag as flag, MEANS_OFF, onlyIf, refusedIf, sets } from './flags.ts';
import { nonEmpty, systemNumber } from './values.ts';

/*
 * Keys that ZooKeeper turns into system properties. ZooKeeper refuses no value there: each property
 * has its own rule for what means true, and an invalid number counts as not set. A warning is given
 * where the author probably meant something else.
 */

const MEANS_ON = /^(?:true|yes|on|1|)$/i;

/** In ZooKeeper only the word no turns it off. Here it is always on. */
const unlessNo =
  (why: string): Setting =>
  (value, _, warn) => {
    if (!MEANS_ON.test(value)) warn(`has no effect: ${why}`);
  };

const number =
  (option: KeysOf<number>, min: number): Setting =>
  (value, { options }, warn) => {
    const given = systemNumber(value);
    if (given === undefined) {
      delete options[option];
      return warn('is not an integer, so the default is used');
    }
    options[option] = Math.max(given, min);
    if (given < min) warn(`is treated as ${min}, the minimum`);
  };

/** A negative value means ZooKeeper's default, and 0 means no limit. */
const electionPortBindRetry: Setting = (value, { options }, warn) => {
  const given = systemNumber(value) ?? -1;
  if (given >= 0) options.electionPortBindRetry = given;
  else warn('is treated as 3, the default');
};

/** Zero and negative values turn the limit off. */
const snapSizeLimit: Setting = (value, draft, warn) => {
  if ((systemNumber(value) ?? 0) < 0) draft.options.snapSizeLimitInKb = 0;
  else number('snapSizeLimitInKb', 0)(value, draft, warn);
};

const skipAcl: Setting = (value, { options }, warn) => {
  options.skipAcl = value === 'yes';
  if (value !== 'yes' && !MEANS_OFF.test(value))
    warn('is treated as no, so ACLs are checked: only the value yes disables them');
};

const superDigest: Setting = (value, { options }, warn) => {
  if (hashLengthOf(value) !== undefined) options.superDigest = value;
  else warn('matches no password: it must be user:base64(sha1(user:password))');
};

const digestAlg: Setting = (value, { options }) => {
  if (algorithmOf(value) === undefined) throw new RangeError(ALGORITHM_RULE);
  options.digestAlg = value;
};

const isOffered = (word: string): boolean =>
  word === '*' ||
  (/^[a-z]{4}$/.test(word) && parseWord(Uint8Array.from(word, (letter) => letter.charCodeAt(0))) !== null);

const fourLetterWords: Setting = (value, { options }, warn) => {
  const words = value
    .split(',')
    .map((word) => word.trim())
    .filter((word) => word !== '');
  const missing = words.filter((word) => !isOffered(word));
  if (missing.length > 0) warn(`lists unsupported four-letter words: ${missing.join(', ')}`);
  options.fourLetterWords = words.filter(isOffered);
};

/** The keys of the simple options. The entries below, and the keys that ZooKeeper reads itself, take precedence. */
const SIMPLE = Object.entries(NODE_SETTINGS).flatMap(
  ([option, { key, range, default: value }]): [string, Setting][] => {
    if (key === undefined) return [];
    if (range !== undefined) return [[key, number(option as KeysOf<number>, range.min)]];
    return typeof value === 'boolean' ? [[key, flag(sets(option as KeysOf<boolean>))]] : [];
  },
);

export const SYSTEM_PROPERTIES: ReadonlyMap<string, Setting> = new Map<string, Setting>([
  ...SIMPLE,
  ['snapSizeLimitInKb', snapSizeLimit],
  ['commitLogCount', number('commitLogCount', 500)],
  ['leader.maxConcurrentSnapSyncs', number('snapshotConcurrency', 1)],
  ['electionPortBindRetry', electionPortBindRetry],
  ['4lw.commands.whitelist', fourLetterWords],
  ['skipACL', skipAcl],
  ['DigestAuthenticationProvider.superDigest', superDigest],
  ['db.autocreate', flag((on, { options }) => void (options.autocreate = on))],
  ['datadir.autocreate', flag((on, draft) => void (draft.autocreate = on))],
  [
    'superDigest',
    (value, draft, warn) => {
      warn('works here, but ZooKeeper accepts only DigestAuthenticationProvider.superDigest');
      superDigest(value, draft, warn);
    },
  ],
  // Accepted without a warning, because it makes no visible difference.
  ['preAllocSize', () => {}],
  // Any value but true is a lost protection.
  ['DigestAuthenticationProvider.enabled', () => {}],
  // Errors: the file relies on a feature that does not exist here.
  ['emulate353TTLNodes', flag(refusedIf(true, 'the TTL znodes of ZooKeeper 3.5.3 are not supported'))],
  ['client.portUnification', flag(sets('clientPortUnification'))],
  ['client.certReload', flag((on, { tls }) => void (tls.client.reload = on))],
  // ZooKeeper accepts this only on the JVM command line.
  ['java.security.auth.login.config', (value, { sasl }) => void (sasl.jaasFile = nonEmpty(value))],
  ['DigestAuthenticationProvider.digestAlg', digestAlg],
  // Warnings: the server behaves differently, but gives no weaker guarantee.
  ['forceSync', unlessNo('a change is always on disk before it is acknowledged')],
  ['leaderServes', unlessNo('the leader serves clients too')],
  ['observer.syncEnabled', flag(onlyIf(true, 'an observer always writes its log and its snapshots'))],
  ['audit.enable', flag((on, { options }) => void (options.audit = on))],
  [
    'snapshot.trust.empty',
    flag(onlyIf(false, 'a log without a snapshot is accepted only if it starts with the first transaction')),
  ],
  ['enableEagerACLCheck', flag(onlyIf(false, 'ACLs are checked by the leader'))],
  [
    'snapshot.compression.method',
    (value, _, warn) => {
      if (value !== '')
        warn('has no effect: snapshots are written uncompressed, and snapshots in gzip or Snappy format can be read');
    },
  ],
]);
