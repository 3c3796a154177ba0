import { type WideForm, wideCharacters, wideFormOf } from '../base/util/text-file.ts';

/** Converts a stream of text from UTF-16 or UTF-32 to UTF-8, and removes a byte-order mark. Other bytes pass unchanged. */
export async function* narrowed(input: AsyncIterable<Buffer>): AsyncGenerator<Buffer> {
  let pending: Buffer = Buffer.alloc(0);
  let form: WideForm | undefined;
  let hasStarted = false;
  const take = (isEnd: boolean): Buffer => {
    if (!hasStarted) form = wideFormOf(pending);
    let [out, used] = [pending, pending.length];
    if (form !== undefined) {
      let text = wideCharacters(pending, form);
      used -= used % form.width;
      // The other half of a surrogate pair is in the next chunk.
      if (!isEnd && /[\ud800-\udbff]$/.test(text)) [text, used] = [text.slice(0, -1), used - form.width];
      out = Buffer.from(text);
    }
    if (!hasStarted && out.toString('latin1', 0, 3) === '\xef\xbb\xbf') out = out.subarray(3);
    pending = pending.subarray(used);
    hasStarted = true;
    return out;
  };
  for await (const chunk of input) {
    pending = Buffer.concat([pending, chunk]);
    // A program might wait for the reply to a short first line.
    if (hasStarted || pending.length >= 4 || /^[ -~\r]+\n/.test(pending.toString('latin1'))) yield take(false);
  }
  yield take(true);
}
