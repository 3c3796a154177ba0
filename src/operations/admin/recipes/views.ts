/* The responses of /api/recipes and /api/recipe. Times are in ms since 1970. Null stands for none, or for hidden by an ACL. */

export type RecipeKind = 'queue' | 'schedule' | 'lock' | 'election' | 'semaphore' | 'map';

/** The first of `total` items. */
export interface Some<Item> {
  readonly total: number;
  readonly items: readonly Item[];
}

/** Consecutive items of a list, with `offset` others before them. */
export interface Page<Item> extends Some<Item> {
  readonly offset: number;
}

/** The start of a znode's data. `text` is hexadecimal if the data is binary. */
export interface Excerpt {
  readonly text: string;
  readonly isBinary: boolean;
  readonly bytes: number;
}

export interface ContenderView {
  /** Of its znode. */
  readonly path: string;
  readonly holds: boolean;
  /** For a read-write lock. */
  readonly side: 'read' | 'write' | null;
  /** As `host:pid`. */
  readonly process: string | null;
  readonly label: string;
  readonly session: string;
  readonly requested: number;
}

export interface LockView {
  readonly kind: 'lock' | 'election' | 'semaphore';
  readonly path: string;
  readonly contenders: Some<ContenderView>;
}

export interface QueueSummary {
  readonly kind: 'queue';
  readonly path: string;
  /** Elements that are available or due. */
  readonly waiting: number;
  readonly running: number;
  /** Elements that are not due yet, including those between two attempts. */
  readonly delayed: number;
  readonly deadLetters: number;
  /** The waiting element that has been available for the longest time. */
  readonly oldest: { readonly path: string; readonly since: number } | null;
}

export interface ElementView {
  readonly path: string;
  readonly id: string;
  readonly callerId: string | null;
  readonly orderingKey: string | null;
  readonly data: Excerpt | null;
  readonly attempts: number | null;
  readonly priority: number | null;
  /** When its delay or backoff ends. Null once a consumer has made it available. */
  readonly due: number | null;
  /** When the element was delayed, became available, was claimed, or became a dead letter. */
  readonly since: number | null;
  readonly consumer?: string;
  readonly error?: string | null;
  readonly stack?: string;
}

/** An element that is not due yet is `retrying` if it has had an attempt, and otherwise `delayed`. */
export type ListName = 'waiting' | 'delayed' | 'retrying';

/** A result of a search. A completed element is known only while `keepId` keeps its id. */
export type Match =
  | { readonly state: ListName | 'running' | 'dead letter'; readonly element: ElementView }
  | { readonly state: 'completed'; readonly element: null; readonly keptUntil: number };

export interface QueueView extends QueueSummary {
  readonly oldestElement: ElementView | null;
  readonly jobs: Some<ElementView>;
  readonly letters: Page<ElementView>;
  /** Each is in the order in which its elements will run. */
  readonly lists: Readonly<Record<ListName, Page<ElementView>>>;
  /** Null without a search. */
  readonly found: readonly Match[] | null;
  /** Whether the page can retry and discard dead letters. */
  readonly mayChange: boolean;
}

export interface RunView {
  readonly status: string;
  readonly due: number;
  readonly lastDue?: number;
  readonly attempts: number;
  readonly label?: string;
  readonly started?: number;
  readonly ended?: number;
  readonly error?: string;
  readonly stack?: string;
}

export interface ScheduleView {
  readonly kind: 'schedule';
  readonly path: string;
  /** The options that define its times, as JSON. */
  readonly times: string;
  readonly next: number | null;
  /** The first due time that has passed without a start. */
  readonly overdueSince: number | null;
  readonly lastSuccess: number | null;
  /** The newest comes first. */
  readonly runs: Some<RunView>;
  /** The first runs the job. */
  readonly candidates: Some<ContenderView>;
}

export interface MapSummary {
  readonly kind: 'map';
  readonly path: string;
  /** Includes keys that have expired and are not deleted yet. */
  readonly size: number;
}

export interface EntryView {
  readonly path: string;
  /** Stands for the key in a cursor. */
  readonly id: string;
  readonly key: string;
  readonly data: Excerpt | null;
  readonly written: number | null;
  readonly deadline: number | null;
}

export interface MapView extends MapSummary {
  readonly entries: Page<EntryView>;
}

export type RecipeView = LockView | QueueView | ScheduleView | MapView;

export interface RecipeList {
  readonly now: number;
  /** When the tree was last searched for recipes. What each one shows is current. */
  readonly searched: number;
  /** The longest first, after any that the filter names exactly. */
  readonly queues: Some<QueueSummary>;
  readonly schedules: Some<ScheduleView>;
  readonly locks: Some<LockView>;
  readonly maps: Some<MapSummary>;
}
