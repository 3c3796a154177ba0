import type { ChangeResponse, DeadLetterChange, PageChange } from '../page-views.ts';

/** The storage key for a credential such as `digest user:password`. The value is discarded with the tab. */
const CREDENTIALS = 'authorization';
/** The storage key for the client secret, which a user needs in addition. */
const SECRET = 'secret';

export const credentials = {
  get: (): string => sessionStorage.getItem(CREDENTIALS) ?? '',
  set(text: string): void {
    if (text === '') for (const key of [CREDENTIALS, SECRET]) sessionStorage.removeItem(key);
    else sessionStorage.setItem(CREDENTIALS, text);
    if (text.startsWith('secret ')) sessionStorage.setItem(SECRET, text);
  },
};

/** `Authorization` is left to the browser, which might need it for a proxy. */
const authHeaders = (): Record<string, string> => {
  const [text, secret] = [credentials.get(), sessionStorage.getItem(SECRET)];
  return {
    ...(text !== '' && { 'Zab-Authorization': encodeURIComponent(text) }),
    ...(secret !== null && secret !== text && { 'Zab-Authorization-2': encodeURIComponent(secret) }),
  };
};

/** The server requires credentials, or different ones. */
export class AccessDeniedError extends Error {
  constructor(
    message: string,
    /** The scheme that the server asks for. */
    readonly scheme?: string,
  ) {
    super(message);
  }
}

/** No response came from the server itself. */
export class UnreachableError extends Error {}

async function request<T>(url: string, init: RequestInit): Promise<T> {
  let response: Response;
  let body: string;
  try {
    response = await fetch(url, init);
    body = await response.text();
  } catch (cause) {
    throw new UnreachableError('The server is not responding.', { cause });
  }
  const { ok, status, headers } = response;
  if (headers.get('Content-Type') !== 'application/json') {
    if (status === 414 || status === 431) throw new Error('The text or the path is too long for a request.');
    if (status === 500) throw new Error('The request failed. The log of the server has the cause.');
    throw new UnreachableError(`A proxy responded in place of the server, with status ${status}.`);
  }
  const answer = JSON.parse(body);
  if (ok || answer.znode !== undefined) return answer;
  const message = answer.error ?? `status ${status}`;
  throw status === 401 || status === 403 ? new AccessDeniedError(message, answer.scheme) : new Error(message);
}

export function fetchApi<T>(
  name: string,
  parameters: Readonly<Record<string, string | number | undefined>>,
  signal: AbortSignal,
): Promise<T> {
  const query = new URLSearchParams();
  for (const [key, value] of Object.entries(parameters)) if (value !== undefined) query.set(key, String(value));
  return request(`api/${name}?${query}`, { signal, headers: authHeaders() });
}

export function requestChange(
  change: (PageChange & { readonly czxid?: unknown }) | DeadLetterChange,
  signal: AbortSignal,
): Promise<ChangeResponse> {
  const headers = { ...authHeaders(), 'Content-Type': 'application/json' };
  return request('api/change', { method: 'POST', signal, headers, body: JSON.stringify(change) });
}

export function base64(data: Uint8Array): string {
  let text = '';
  for (let at = 0; at < data.length; at += 0x2000) text += String.fromCharCode(...data.subarray(at, at + 0x2000));
  return btoa(text);
}
