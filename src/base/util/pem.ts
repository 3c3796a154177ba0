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
 * indentation. An incomplete block stays as it is, so that OpenSSL reports it.
 */
export function normalizePem(pem: string | Uint8Array): string {
  // PEM is ASCII, so UTF-16 differs from it only by zero bytes.
  const text = (typeof pem === 'string' ? pem : new TextDecoder().decode(pem)).replaceAll('\0', '');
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
