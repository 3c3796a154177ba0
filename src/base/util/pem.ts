import { decodeText, NOT_UTF8 } from './text-file.ts';

/* Normalises PEM files to the one form that OpenSSL always reads. */

const BLOCK = /-----BEGIN ([A-Z\d ]+)-----((?:[^-]|-(?!--))*)-----END \1-----/g;
/** A line such as `DEK-Info: ...` in a key that is encrypted in OpenSSL's traditional format. */
const HEADER = /^[ \t]*([\w-]+: *\S+)[ \t]*$/gm;

export function pemBlock(label: string, base64: string, headers: readonly string[] = []): string {
  const lines = [...(headers.length > 0 ? [...headers, ''] : []), ...(base64.match(/.{1,64}/g) ?? [])];
  return `-----BEGIN ${label}-----\n${lines.join('\n')}\n-----END ${label}-----\n`;
}

/**
 * The text with each block on lines of its own, whatever its byte-order marks, line endings and
 * indentation. An incomplete block stays as it is, so that OpenSSL reports it. Throws a RangeError for UTF-16.
 */
export function normalizePem(pem: string | Uint8Array): string {
  const text = typeof pem === 'string' ? pem : decodeText(pem);
  if (text.includes([...'-----BEGIN'].join('\0'))) throw new RangeError(`the PEM file ${NOT_UTF8}`);
  return text.replace(BLOCK, (_block, label: string, body: string) => {
    const headers = [...body.matchAll(HEADER)].map(([, header]) => header);
    return `\n${pemBlock(label, body.replace(HEADER, '').replace(/\s/g, ''), headers)}`;
  });
}

/** The complete blocks whose label matches, normalized. */
export function pemBlocks(pem: string | Uint8Array, label: RegExp): string[] {
  return [...normalizePem(pem).matchAll(BLOCK)].filter((match) => label.test(match[1])).map(([block]) => `${block}\n`);
}

export const certificateBlocks = (pem: string | Uint8Array): string[] =>
  pemBlocks(pem, /^(?:TRUSTED |X509 )?CERTIFICATE$/);
