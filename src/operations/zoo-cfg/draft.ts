import type Long from 'long';
import type { PortableNodeOptions } from '../../api/node-options.ts';
import type { Procedure } from '../../api/procedures.ts';
import type { AdminOptions, PrometheusOptions } from '../../seams/http.ts';
import type { QuorumSecurity } from '../../seams/quorum-security.ts';
import type { ClientSecurity, TlsOptions } from '../../seams/tls.ts';

/** The options that `configFromZooCfg` reads from a configuration file. Pass them to `createEnsembleNode`. */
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
  /** A configuration file never sets it. */
  readonly procedures?: Readonly<Record<string, Procedure>> | undefined;
  /** The configuration version, from the suffix of the dynamic file name. */
  readonly configVersion?: Long | undefined;
  /** From `DigestAuthenticationProvider.digestAlg`. */
  readonly digestAlg?: string | undefined;
  /** The data directory. */
  readonly dataDir: string;
  /** A separate directory for the transaction log. */
  readonly dataLogDir?: string | undefined;
  /** The mode of new files. */
  readonly fileMode?: number | undefined;
  /** The address of the quorum and election ports: `::` with `quorumListenOnAllIPs=true`. */
  readonly listenHost?: string | undefined;
  /** From the `admin.*` keys, if the admin server is enabled. */
  readonly admin?: AdminOptions | undefined;
  /** From the `metricsProvider.*` keys, if the Prometheus provider is selected. */
  readonly prometheus?: PrometheusOptions | undefined;
}

/** The location and password of a key store or trust store. */
export interface StoreSettings {
  location?: string;
  password?: string;
  /** A file that contains the password. It takes precedence over `password`. */
  passwordPath?: string;
}

/** The keys `ssl.*` for clients, or `ssl.quorum.*` for servers. */
export interface TlsSettings {
  readonly keyStore: StoreSettings;
  readonly trustStore: StoreSettings;
  clientAuth?: 'none' | 'want' | 'need';
  hostnameVerification?: boolean;
  clientHostnameVerification?: boolean;
  /** In ascending order. `enabledProtocols` takes precedence over `protocol`. */
  protocol?: readonly TlsVersion[];
  enabledProtocols?: readonly TlsVersion[];
  ciphers?: string;
  /** Whether the files are reloaded when they change. */
  reload?: boolean;
}

/** The SASL settings. Users and passwords are in a separate JAAS file. */
export interface SaslSettings {
  jaasFile?: string;
  readonly quorum: QuorumSaslSettings;
}

/** The keys `quorum.auth.*`, for authentication between servers. */
export interface QuorumSaslSettings {
  enableSasl: boolean;
  learnerRequireSasl: boolean;
  serverRequireSasl: boolean;
  /** Sections of the JAAS file. */
  learnerSection: string;
  serverSection: string;
}

/** The settings for client authentication. */
export interface ClientAuthSettings {
  /** The JAAS section that lists the users. */
  section: string;
  /** The password of the user `super`, instead of the one in the JAAS file. */
  superPassword?: string;
  requiresSasl: boolean;
  isEnforced: boolean;
  /** The schemes that apply if `isEnforced`. */
  schemes: readonly string[];
  /** The file with the values of `clientSecret`. */
  secretFile?: string;
  /** The module path of each custom scheme. */
  readonly providers: Map<string, string>;
}

export type TlsVersion = NonNullable<TlsOptions['minVersion']>;

/** The settings of the admin server and of the metrics provider, whether or not they are enabled. */
export interface AdminSettings {
  isEnabled: boolean;
  forceHttps: boolean;
  portUnification: boolean;
  needClientAuth: boolean;
  readonly admin: Partial<Mutable<AdminOptions>>;
  hasPrometheus: boolean;
  readonly prometheus: Partial<Mutable<PrometheusOptions>>;
}

type Mutable<T> = { -readonly [K in keyof T]: T[K] };

/** The settings parsed so far. */
export interface ConfigDraft {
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

/** Applies the value of one key. Throws a RangeError that states the rule that the value violates. */
export type Setting = (value: string, draft: ConfigDraft, warn: (text: string) => void) => void;

/** The options whose values are of type T. */
export type KeysOf<T> = {
  [K in keyof ZooCfgOptions]-?: ZooCfgOptions[K] extends T | undefined ? K : never;
}[keyof ZooCfgOptions];
