import { isUtf8 } from 'node:buffer';

/** Why a file, or a part of it, is refused. */
export const NOT_UTF8 = 'is not UTF-8 text: save the file as UTF-8';

/** The text of a file in UTF-8, without its byte-order mark. Invalid bytes become U+FFFD. */
export const decodeText = (bytes: Uint8Array): string => new TextDecoder().decode(bytes);

/** UTF-16 can be valid UTF-8, but it has zeros. */
export const isText = (bytes: Uint8Array): boolean => isUtf8(bytes) && !bytes.includes(0);

/** Whether a part of a decoded file shows signs of another encoding. */
export const isMisread = (text: string): boolean => /[\0\ufffd]/.test(text);

/** The text of a file that must be in UTF-8 throughout. Throws a RangeError for any other. */
export function checkedText(bytes: Uint8Array): string {
  if (!isText(bytes)) throw new RangeError(`it ${NOT_UTF8}`);
  return decodeText(bytes);
}

/** The password in a file. As in ZooKeeper, one line break at the end is not part of it. */
export const passwordIn = (bytes: Uint8Array): string => checkedText(bytes).replace(/\r?\n$/, '');
