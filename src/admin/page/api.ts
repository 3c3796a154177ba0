/* The types and the client of the server's api/ routes (src/admin/page-server.ts, src/admin/page-tree.ts). */

export interface MemberView {
  readonly id: number;
  readonly host: string;
  readonly role: string;
  /** Whether the configuration names its client port. */
  readonly isAsked: boolean;
  /** The state that the member reports. Null if it does not respond. */
  readonly state: {
    readonly mode: string;
    readonly zxid: string;
    readonly connections: number;
    readonly latency: number;
  } | null;
}

export interface Overview {
  readonly id: number;
  readonly role: string;
  readonly mode: string | null;
  readonly leader: number | null;
  readonly epoch: number;
  readonly zxid: string;
  readonly version: string;
  readonly time: number;
  readonly hasPast: boolean;
  readonly members: readonly MemberView[];
  readonly learners: readonly {
    readonly id: number | null;
    readonly isActive: boolean;
    readonly zxid: string;
    readonly waiting: number;
  }[];
  /** Null if these credentials cannot monitor the server. */
  readonly metrics: Readonly<Record<string, number>> | null;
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
  /** The changes that these credentials permit. Absent if the page is read-only. */
  readonly may?: Readonly<Record<PageChange['kind'], boolean>>;
}

/** The request body of api/change (src/admin/page-changes.ts). */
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
  readonly data: string | null;
}

export interface History {
  readonly total: number;
  readonly changes: readonly HistoryEntry[];
  /** Whether an ACL hides earlier changes, or all. */
  readonly isHidden: boolean;
}

export interface SessionView {
  readonly id: string;
  readonly timeout: number;
  readonly ephemerals: readonly string[];
  readonly client?: {
    readonly remote: string;
    readonly isSecure: boolean;
    readonly latency: { readonly average: number; readonly max: number };
  };
}

/** The storage key for `digest user:password` or `sasl user:password`. The value is discarded with the tab. */
const CREDENTIALS = 'authorization';

export const credentials = {
  get: (): string => sessionStorage.getItem(CREDENTIALS) ?? '',
  set: (text: string): void =>
    text === '' ? sessionStorage.removeItem(CREDENTIALS) : sessionStorage.setItem(CREDENTIALS, text),
};

const authHeaders = (): Record<string, string> => {
  const text = credentials.get();
  // A header takes one character for each byte.
  return text === '' ? {} : { Authorization: String.fromCharCode(...new TextEncoder().encode(text)) };
};

/** The server requires credentials, or different ones. */
export class AccessDeniedError extends Error {}

async function parseResponse<T>(asking: Promise<Response>): Promise<T> {
  const response = await asking;
  const answer = await response.json();
  if (response.ok || answer.znode !== undefined) return answer;
  const Failure = response.status === 401 || response.status === 403 ? AccessDeniedError : Error;
  throw new Failure(answer.error ?? `status ${response.status}`);
}

export function fetchApi<T>(
  name: string,
  parameters: Readonly<Record<string, string | number | undefined>>,
  signal: AbortSignal,
): Promise<T> {
  const query = new URLSearchParams();
  for (const [key, value] of Object.entries(parameters)) if (value !== undefined) query.set(key, String(value));
  return parseResponse(fetch(`api/${name}?${query}`, { signal, headers: authHeaders() }));
}

export function requestChange(change: PageChange, signal: AbortSignal): Promise<ChangeResponse> {
  const headers = { ...authHeaders(), 'Content-Type': 'application/json' };
  return parseResponse(fetch('api/change', { method: 'POST', signal, headers, body: JSON.stringify(change) }));
}

export function base64(data: Uint8Array): string {
  let text = '';
  for (let at = 0; at < data.length; at += 0x2000) text += String.fromCharCode(...data.subarray(at, at + 0x2000));
  return btoa(text);
}
