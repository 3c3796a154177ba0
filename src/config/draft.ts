import type Long from 'long';
import type { PortableNodeOptions } from '../api/node-options.ts';
import type { AdminOptions, PrometheusOptions } from '../seams/http.ts';
import type { QuorumSecurity } from '../seams/quorum-security.ts';
import type { ClientSecurity, TlsOptions } from '../seams/tls.ts';

/** Options read from a configuration file, for `createEnsembleNode`. */
export interface ZooCfgOptions
  extends Omit<
      PortableNodeOptions,
      | 'transport'
      | 'storage'
      | 'clock'
      | 'random'
      | 'sockets'
      | 'secureSockets'
      | 'logger'
      | 'configVersion'
      | 'digestAlg'
    >,
    QuorumSecurity,
    ClientSecurity {
  readonly configVersion?: Long;
  readonly digestAlg?: string;
  readonly dataDir: string;
  readonly dataLogDir?: string;
  readonly listenHost?: string;
  readonly admin?: AdminOptions;
  readonly prometheus?: PrometheusOptions;
}

/** Where a key store or a trust store is, and how it is opened. */
export interface StoreSettings {
  location?: string;
  password?: string;
  /** A file with the password, which counts instead of `password`. */
  passwordPath?: string;
}

/** What a file says about TLS: its keys `ssl.*` for clients, or `ssl.quorum.*` for servers. */
export interface TlsSettings {
  readonly keyStore: StoreSettings;
  readonly trustStore: StoreSettings;
  clientAuth?: 'none' | 'want' | 'need';
  hostnameVerification?: boolean;
  clientHostnameVerification?: boolean;
  /** In ascending order. `enabledProtocols` counts before `protocol`. */
  protocol?: readonly TlsVersion[];
  enabledProtocols?: readonly TlsVersion[];
  ciphers?: string;
  /** Whether the files are read again when they have changed. */
  reload?: boolean;
}

/** What a file says about logins by password. Users and passwords stand in a file of their own. */
export interface SaslSettings {
  jaasFile?: string;
  readonly quorum: QuorumSaslSettings;
}

/** The keys `quorum.auth.*`, for logins between servers. */
export interface QuorumSaslSettings {
  enableSasl: boolean;
  learnerRequireSasl: boolean;
  serverRequireSasl: boolean;
  /** Sections of the JAAS file. */
  learnerSection: string;
  serverSection: string;
}

/** What a file says about the identities of clients. */
export interface ClientAuthSettings {
  /** Of the JAAS file, with the users that may log in. */
  section: string;
  /** The password of the user `super`, instead of the one in the JAAS file. */
  superPassword?: string;
  requiresSasl: boolean;
  isEnforced: boolean;
  /** Those that count if `isEnforced`. */
  schemes: readonly string[];
  /** Modules with schemes of the application, by scheme. */
  readonly providers: Map<string, string>;
}

export type TlsVersion = NonNullable<TlsOptions['minVersion']>;

/** What a file says about the admin server and the metrics, whether they are on or not. */
export interface AdminSettings {
  isOn: boolean;
  forceHttps: boolean;
  portUnification: boolean;
  needClientAuth: boolean;
  readonly admin: Partial<Mutable<AdminOptions>>;
  isMeasured: boolean;
  readonly prometheus: Partial<Mutable<PrometheusOptions>>;
}

type Mutable<T> = { -readonly [K in keyof T]: T[K] };

/** What has been read from the lines of a file so far. */
export interface Draft {
  readonly options: Partial<Mutable<ZooCfgOptions>>;
  readonly tls: { readonly client: TlsSettings; readonly quorum: TlsSettings };
  readonly admin: AdminSettings;
  readonly sasl: SaslSettings;
  readonly auth: ClientAuthSettings;
  clientPortAddress?: string;
  secureClientPortAddress?: string;
  peerType?: 'participant' | 'observer';
  dynamicConfigFile?: string;
  /** Hours; 0 means that nothing is purged. */
  purgeInterval: number;
  /** False: a data directory that does not exist is an error. */
  autocreate: boolean;
}

/** Applies the value of one key. Throws a RangeError with the rule that the value breaks. */
export type Setting = (value: string, draft: Draft, warn: (text: string) => void) => void;

/** The options whose values are of type T. */
export type KeysOf<T> = {
  [K in keyof ZooCfgOptions]-?: ZooCfgOptions[K] extends T | undefined ? K : never;
}[keyof ZooCfgOptions];
