/* What the server's api/ routes and the page exchange (src/nodejs/http/page.ts). Null stands for unknown. */

export interface MemberView {
  readonly id: number;
  readonly host: string;
  readonly status: string;
  /** Whether the member takes part in the ensemble. */
  readonly isUp: boolean | null;
  readonly zxid: string | null;
  readonly clients: number | null;
}

export interface InstanceView {
  readonly id: number;
  readonly address: string | null;
  readonly role: string;
  readonly isSpare: boolean | null;
  readonly problems: readonly string[] | null;
  readonly cutOffFrom: readonly number[] | null;
}

export interface DecisionView {
  readonly time: number;
  readonly leaderId: number;
  readonly text: string;
  readonly failure?: string;
}

/** The field `fleet` of `/api/overview` (docs/reference/http.md#the-fleet-as-json). */
export interface FleetView {
  readonly state: 'current' | 'no quorum' | 'no answer' | 'not permitted';
  readonly leaderId: number | null;
  readonly targetVoters: number | null;
  readonly failuresTolerated: number | null;
  /** The machine or zone that has a majority of the votes. Null if there is none, and absent if that is unknown. */
  readonly majorityIn?: string | null;
  /** The warning about another ensemble of this name. Absent unless this instance has recently met one. */
  readonly split?: string;
  readonly instances: readonly InstanceView[];
  readonly decisions: readonly DecisionView[] | null;
}

export interface Status {
  readonly id: number;
  /** Null while the server does not serve. */
  readonly mode: string | null;
  readonly epoch: number | null;
}

export type Metrics = Readonly<Record<string, number | null>>;

export interface Overview extends Status {
  readonly ensembleId: string | null;
  readonly zxid: string | null;
  readonly version: string;
  readonly time: number;
  readonly members: readonly MemberView[];
  /** Null for static members. */
  readonly fleet: FleetView | null;
  /** The bounds of the number of further failures that the quorum survives. -1 stands for no quorum. */
  readonly tolerated: { readonly least: number; readonly most: number };
  /** Whether this server is replacing a corrupt or diverged history. */
  readonly isRepairing: boolean | null;
  /** The servers that this one, as the leader, is bringing up to date. */
  readonly synchronising: readonly number[];
  /** Null if these credentials cannot monitor the server. */
  readonly metrics: Metrics | null;
}

/** For a child that these credentials cannot read, only the name is included. */
export type ChildView =
  | { readonly name: string; readonly isHidden: true }
  | {
      readonly name: string;
      readonly isHidden?: false;
      readonly children: number;
      readonly bytes: number;
      readonly isEphemeral: boolean;
    };

export interface AclEntry {
  readonly perms: number;
  readonly scheme: string;
  readonly id: string;
}

export interface Znode {
  readonly path: string;
  readonly exists: boolean;
  readonly isHidden?: boolean;
  readonly stat?: Readonly<Record<string, string | number | null>>;
  readonly acl?: readonly AclEntry[];
  /** In base64. */
  readonly data?: string | null;
  readonly children?: readonly ChildView[];
  /** The position of `children` among all children. */
  readonly page?: { readonly from: number; readonly size: number; readonly total: number };
  /** Set if damaged files end a past tree early: its last transaction. */
  readonly damagedAfter?: string;
  /** Set if the transactions of a past tree after this one are not known to be committed. */
  readonly unconfirmedAfter?: string;
  /** The changes that these credentials permit. Absent if the page is read-only. */
  readonly may?: Readonly<Record<PageChange['kind'], boolean>>;
}

/** The first of `total` paths that match a search. */
export interface SearchView {
  readonly found: readonly string[];
  readonly total: number;
}

/** The request body of api/change. `data` is in base64, and `version` is the one that the page displays. */
export type PageChange =
  | {
      readonly kind: 'create';
      readonly path: string;
      readonly data: string;
      readonly acl: readonly AclEntry[];
      readonly isSequential: boolean;
    }
  | { readonly kind: 'setData'; readonly path: string; readonly data: string; readonly version: number }
  | { readonly kind: 'delete'; readonly path: string; readonly version: number }
  | { readonly kind: 'setAcl'; readonly path: string; readonly acl: readonly AclEntry[]; readonly version: number };

export interface DeadLetterChange {
  readonly kind: 'retry' | 'discard';
  /** Of the queue. */
  readonly path: string;
  readonly id: string;
}

/**
 * The path that was changed or, after a version conflict, the current state of the znode. In that case nothing was
 * changed.
 */
export type ChangeResponse = { readonly path: string; readonly znode?: undefined } | { readonly znode: Znode };

export interface HistoryEntry {
  readonly type: string;
  readonly time: number;
  readonly zxid: string;
  readonly session: string | null;
  /** The start of the data, in base64. */
  readonly data: string | null;
  /** The size of all data. */
  readonly bytes: number;
  /** Set if the change is not known to be committed. */
  readonly unconfirmed?: true;
}

export interface HistoryView {
  readonly total: number;
  readonly changes: readonly HistoryEntry[];
  /** Whether an ACL hides earlier changes, or all. */
  readonly isHidden: boolean;
}

export interface SessionView {
  readonly id: string;
  readonly timeout: number;
  /** Whether the application that embeds this server holds it. */
  readonly isInProcess?: boolean;
  /** The member that created it. A network client can have moved to another since. */
  readonly openedAt?: number;
  /** The first of `ephemeralCount` paths. */
  readonly ephemerals: readonly string[];
  readonly ephemeralCount: number;
  /** As `host:pid`, if one of its locks says so. */
  readonly process?: string;
  readonly client?: {
    readonly remote: string;
    readonly isSecure: boolean;
    readonly latency: { readonly average: number; readonly max: number };
  };
}
