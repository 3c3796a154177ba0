import type { PortableNodeOptions } from '../../api/node-options.ts';
import { type Derived, integer, oneOf, type Setting, toggle, type ValuesOf } from './setting.ts';

/*
 * The type, default, range and `zoo.cfg` key of every simple option. Validation, the resolved options and the parser of
 * `zoo.cfg` derive from these tables. docs/reference/options.md is generated from them and from the options' doc
 * comments. The default of a `oneOf` is its first word. `forms.ts` overrides a few defaults for a fleet, a single
 * server and a replica thread.
 */

type NodeSettings = { readonly [Name in keyof PortableNodeOptions]?: Setting<PortableNodeOptions[Name]> };

export const REPLICA_SETTINGS = {
  reconfigEnabled: toggle({ key: 'reconfigEnabled' }),
  standalone: toggle({ default: false }),
  standaloneEnabled: toggle({ default: false, key: 'standaloneEnabled' }),
  election: oneOf(['fast', 'basic'], 'electionAlg'),
  earlyCommit: toggle({ default: true, key: 'earlyCommit' }),
  selfRepair: toggle({ default: false, key: 'selfRepair' }),
  autocreate: oneOf(['unanimous', true, false], 'db.autocreate'),

  tickTime: integer({ default: 2000, min: 1, max: 3_600_000, key: 'tickTime' }),
  initLimit: integer({ default: 10, min: 1, key: 'initLimit' }),
  syncLimit: integer({ default: 5, min: 1, key: 'syncLimit' }),
  leaderTimeout: integer({ default: 0, min: 0, key: 'leaderTimeout' }),
  minSessionTimeout: integer({ min: 1, key: 'minSessionTimeout' }),
  maxSessionTimeout: integer({ min: 1, key: 'maxSessionTimeout' }),
  sessionTimeout: integer({ min: 1 }),
  finalizeWait: integer({ default: 200, min: 0 }),
  electionPortBindRetry: integer({ default: 3, min: 0, key: 'electionPortBindRetry' }),
  releaseTimeout: integer({ default: 0, min: 0 }),
  containerCheckInterval: integer({ default: 60_000, min: 1, key: 'znode.container.checkIntervalMs' }),

  snapCount: integer({ default: 100_000, min: 2, key: 'snapCount' }),
  snapSizeLimitInKb: integer({ default: 262_144, min: 0, key: 'snapSizeLimitInKb' }),
  snapRetainCount: integer({ default: 3, min: 3, allowsInfinity: true, key: 'autopurge.snapRetainCount' }),
  snapshotConcurrency: integer({ default: 2, min: 1, key: 'maxConcurrentSnapSyncs' }),
  commitLogCount: integer({ default: 500, min: 1, key: 'commitLogCount' }),
  maxRequestBytes: integer({ default: 0xfffff, min: 1024, key: 'jute.maxbuffer' }),
  maxOutstanding: integer({ default: 100_000, min: 1 }),
  maxOutstandingBytes: integer({ default: 536_870_912, min: 1, max: Number.MAX_SAFE_INTEGER }),
  maxLearnerBacklog: integer({ default: 268_435_456, min: 1, max: Number.MAX_SAFE_INTEGER }),
  manageGc: toggle({ default: true }),
  fsyncWarningThreshold: integer({ default: 1000, min: 1, key: 'fsync.warningthresholdms' }),

  skipAcl: toggle({ default: false, key: 'skipACL' }),
  extendedTypes: toggle({ default: true, key: 'extendedTypesEnabled' }),
  keepWrittenContainers: toggle({ default: true }),
  enforceQuota: toggle({ default: true, key: 'enforceQuota' }),
  digest: toggle({ default: false, key: 'digest.enabled' }),
  procedureReads: oneOf(['caller', 'all']),
} satisfies NodeSettings;

/** The timeout of a session that asks for none. */
export const DEFAULT_SESSION_TICKS = 10;

/** The defaults of the settings above that follow from other options. */
export const derivedDefaults = (hasConfigVersion: boolean): Derived<ValuesOf<typeof REPLICA_SETTINGS>> => ({
  reconfigEnabled: () => hasConfigVersion,
  minSessionTimeout: ({ tickTime }) => 2 * tickTime,
  maxSessionTimeout: ({ tickTime, minSessionTimeout }) => Math.max(20 * tickTime, minSessionTimeout),
  sessionTimeout: ({ tickTime, minSessionTimeout, maxSessionTimeout }) =>
    Math.min(Math.max(DEFAULT_SESSION_TICKS * tickTime, minSessionTimeout), maxSessionTimeout),
});

export const CLIENT_PORT_SETTINGS = {
  maxClientCnxns: integer({ default: 60, min: 0, key: 'maxClientCnxns' }),
  maxCnxns: integer({ default: 0, min: 0, key: 'maxCnxns' }),
  globalOutstandingLimit: integer({ default: 10_000, min: 1, key: 'globalOutstandingLimit' }),
  readOnlyMode: toggle({ default: false, key: 'readonlymode.enabled' }),
} satisfies NodeSettings;

export const NODE_SETTINGS = { ...REPLICA_SETTINGS, ...CLIENT_PORT_SETTINGS };

export const FLEET_SETTINGS = {
  // A replacement needs the old and the new voters together, and more would only slow down every write.
  voters: integer({ default: 3, min: 1, max: 15 }),
  replaceAfter: integer({ default: 5000, min: 100 }),
};

/** The defaults of the options that are nested, or have a check of their own. */
export const DEFAULTS = {
  /** Also the default of `secureClientHost`. A port without credentials gets loopback instead (`open-ports.ts`). */
  clientHost: '::',
  fourLetterWords: ['srvr'],
  fleet: { name: 'default', port: 2880 },
  backups: { every: 3_600_000, keep: 24 },
  /** For both `admin` and `prometheus`. */
  http: { host: '127.0.0.1', idleTimeout: 30_000 },
  admin: { commandUrl: '/commands', snapshot: true, restoreInterval: 300_000 },
  prometheus: { processMetrics: true },
} as const;
