import { parseZxidHex } from '../../base/model/zxid.ts';
import { suggestion } from '../../base/util/closest.ts';
import { parseFileMode } from '../../base/util/file-mode.ts';
import { MAX_INT, parseInteger } from '../../base/util/integer.ts';
import { readRole } from '../../server/membership/server-line.ts';
import { NODE_SETTINGS } from '../../server/options/settings.ts';
import { ADMIN_SETTINGS } from './admin-settings.ts';
import { CLIENT_AUTH_KEYS, clientAuthSetting } from './client-auth.ts';
import type { Setting } from './draft.ts';
import { type Flag, onlyIf, sets } from './flags.ts';
import { reasonWithoutEffect } from './no-effect.ts';
import { QUOTED_OR_COMMENTED } from './properties.ts';
import { SYSTEM_PROPERTIES } from './system-properties.ts';
import { TLS_KEYS, tlsSetting } from './tls-settings.ts';
import { hours, nonEmpty, trueOrFalse } from './values.ts';

const number =
  (option: 'tickTime' | 'initLimit' | 'syncLimit'): Setting =>
  (value, { options }) => {
    const { min, max } = NODE_SETTINGS[option].range!;
    options[option] = parseInteger(value, min, max);
  };

const flag =
  (take: Flag): Setting =>
  (value, draft, warn) =>
    take(trueOrFalse(value), draft, warn);

/** In ZooKeeper -1 means the default number of ticks. */
const sessionTimeout =
  (option: 'minSessionTimeout' | 'maxSessionTimeout'): Setting =>
  (value, { options }) => {
    const given = parseInteger(value, -1);
    if (given === -1) delete options[option];
    else options[option] = Math.max(given, 1);
  };

const directory =
  (option: 'dataDir' | 'dataLogDir'): Setting =>
  (value, { options }, warn) => {
    options[option] = nonEmpty(value);
    if (QUOTED_OR_COMMENTED.test(value))
      warn('is used verbatim: quotation marks and trailing comments are part of the path');
    else if (!/^(?:\.{0,2}\/|[A-Za-z]:[\\/])/.test(value))
      warn('is relative to the working directory. Prepend ./ if that is intended');
  };

const refused =
  (why: string): Setting =>
  () => {
    throw new RangeError(why);
  };

/**
 * ZooKeeper since 3.6 accepts only 3. Number 0 was its basic election, of which this library has
 * its own version.
 */
const electionAlg: Setting = (value, { options }, warn) => {
  const algorithm = parseInteger(value, 0, 3);
  if (algorithm !== 0 && algorithm !== 3)
    throw new RangeError('must be 3, the fast election. UDP elections are not supported');
  options.election = algorithm === 3 ? 'fast' : 'basic';
  if (algorithm === 0) warn('is the basic election, which ZooKeeper 3.6 and later do not support');
};

const snapRetainCount: Setting = (value, { options }, warn) => {
  const count = parseInteger(value, -MAX_INT);
  options.snapRetainCount = Math.max(count, 3);
  if (count < 3) warn('is treated as 3, the minimum');
};

/** The suffix of a dynamic file name: the configuration version. */
export const VERSION_SUFFIX = /\.([0-9a-f]{1,16})$/i;

const dynamicConfigFile: Setting = (value, draft) => {
  draft.dynamicConfigFile = nonEmpty(value);
  const version = VERSION_SUFFIX.exec(value);
  if (version !== null) draft.options.configVersion = parseZxidHex(version[1]);
};

/** Keys that ZooKeeper reads itself. It refuses a file with an invalid value. */
const FILE_KEYS = new Map<string, Setting>([
  ['dataDir', directory('dataDir')],
  ['dataLogDir', directory('dataLogDir')],
  // Only this server has this key. ZooKeeper ignores it.
  ['fileMode', (value, { options }) => void (options.fileMode = parseFileMode(value))],
  ['clientPort', (value, { options }) => void (options.clientPort = parseInteger(value, 0, 65535) || undefined)],
  ['clientPortAddress', (value, draft) => void (draft.clientPortAddress = nonEmpty(value))],
  [
    'secureClientPort',
    (value, { options }) => void (options.secureClientPort = parseInteger(value, 0, 65535) || undefined),
  ],
  ['secureClientPortAddress', (value, draft) => void (draft.secureClientPortAddress = nonEmpty(value))],
  [
    'maxClientCnxns',
    (value, { options }) => void (options.maxClientCnxns = Math.max(parseInteger(value, -MAX_INT), 0)),
  ],
  ['tickTime', number('tickTime')],
  ['initLimit', number('initLimit')],
  ['syncLimit', number('syncLimit')],
  ['minSessionTimeout', sessionTimeout('minSessionTimeout')],
  ['maxSessionTimeout', sessionTimeout('maxSessionTimeout')],
  ['electionAlg', electionAlg],
  ['peerType', (value, draft) => void (draft.peerType = readRole(value))],
  ['autopurge.snapRetainCount', snapRetainCount],
  ['autopurge.purgeInterval', (value, draft) => void (draft.purgeInterval = Math.max(hours(value), 0))],
  ['standaloneEnabled', (value, { options }) => void (options.standaloneEnabled = trueOrFalse(value))],
  ['dynamicConfigFile', dynamicConfigFile],
  ['reconfigEnabled', (value, { options }) => void (options.reconfigEnabled = trueOrFalse(value))],
  [
    'quorumListenOnAllIPs',
    (value, { options }) => {
      if (trueOrFalse(value)) options.listenHost = '::';
    },
  ],
  ['syncEnabled', flag(onlyIf(true, 'an observer always writes its log and its snapshots'))],
  ['localSessionsEnabled', flag(onlyIf(false, 'all sessions are global'))],
  ['localSessionsUpgradingEnabled', flag(onlyIf(false, 'all sessions are global'))],
  ['multiAddress.enabled', flag(onlyIf(false, 'a server has one address'))],
  ['sslQuorum', flag(sets('sslQuorum'))],
  ['sslQuorumReloadCertFiles', flag((on, { tls }) => void (tls.quorum.reload = on))],
  ['portUnification', flag(sets('portUnification'))],
  ['quorum.auth.enableSasl', flag((on, { sasl }) => void (sasl.quorum.enableSasl = on))],
  ['quorum.auth.learnerRequireSasl', flag((on, { sasl }) => void (sasl.quorum.learnerRequireSasl = on))],
  ['quorum.auth.serverRequireSasl', flag((on, { sasl }) => void (sasl.quorum.serverRequireSasl = on))],
  ['quorum.auth.learner.saslLoginContext', (value, { sasl }) => void (sasl.quorum.learnerSection = nonEmpty(value))],
  ['quorum.auth.server.saslLoginContext', (value, { sasl }) => void (sasl.quorum.serverSection = nonEmpty(value))],
  ['oraclePath', refused('a quorum oracle is not supported')],
]);

/** The setting of a key; undefined for a key that ZooKeeper does not know. */
export function settingOf(key: string): Setting | undefined {
  const reason = reasonWithoutEffect(key);
  return (
    FILE_KEYS.get(key) ??
    SYSTEM_PROPERTIES.get(key) ??
    ADMIN_SETTINGS.get(key) ??
    tlsSetting(key) ??
    clientAuthSetting(key) ??
    (reason === undefined ? undefined : withoutEffect(reason))
  );
}

/** The known key that `key` is probably a typo of, if any. */
export const closestKey = (key: string): string | undefined =>
  suggestion(key, [
    ...FILE_KEYS.keys(),
    ...SYSTEM_PROPERTIES.keys(),
    ...ADMIN_SETTINGS.keys(),
    ...TLS_KEYS,
    ...CLIENT_AUTH_KEYS,
  ]);

/** A value that turns the feature off needs no warning, because the feature does not exist here. */
const withoutEffect =
  (reason: string): Setting =>
  (value, _, warn) => {
    if (!/^(?:0|-1|false|)$/i.test(value)) warn(`has no effect: ${reason}`);
  };
