import { expect, it } from 'vitest';
import { asciiHash } from '../../../../src/base/util/text-hash.ts';
import { JuteReader, JuteWriter } from '../../../../src/io/wire/jute.ts';
import { readRecentPath } from '../../../../src/io/wire/recent-paths.ts';

function fieldOf(bytes: Uint8Array | null): Uint8Array {
  const w = new JuteWriter();
  w.bytes(bytes);
  return w.copy();
}

/** The text and the position after it, or the error. */
function outcomeOf(read: (r: JuteReader) => string, field: Uint8Array): unknown {
  const r = new JuteReader(field);
  try {
    return [read(r), r.pos];
  } catch (error) {
    return error;
  }
}

function expectLikeText(fields: readonly Uint8Array[]): void {
  const outcomes = (read: (r: JuteReader) => string) =>
    fields.flatMap((field) => [1, 2, 3].map(() => outcomeOf(read, field)));
  expect(outcomes(readRecentPath)).toEqual(outcomes((r) => r.text()));
}

it('reads any field as text() does, however often it recurs', () => {
  const texts = ['', '/', '/ä', '/日本', '/😀', `/${'x'.repeat(95)}`, `/${'x'.repeat(96)}`];
  const invalid = Uint8Array.of(0x2f, 0xe4);
  const cut = fieldOf(Buffer.from('/path')).subarray(0, -1);
  expectLikeText([...texts.map((text) => fieldOf(Buffer.from(text))), fieldOf(invalid), fieldOf(null), cut]);
});

it('distinguishes paths that have the same hash', () => {
  const byHash = new Map<number, Buffer>();
  for (let i = 1; ; i++) {
    const path = Buffer.from(`/${(Math.imul(i, 0x9e3779b1) >>> 0).toString(16).padStart(8, '0')}`);
    const hash = asciiHash(path, 0, path.length);
    const other = byHash.get(hash);
    if (other !== undefined) return expectLikeText([other, path, other].map(fieldOf));
    byHash.set(hash, path);
  }
});

it('does not take the Latin-1 form of a path for that path', () => {
  for (let i = 1; ; i++) {
    const forms = [Buffer.from(`/ä${i}`), Buffer.from(`/ä${i}`, 'latin1')];
    const [first, second] = forms.map((bytes) => asciiHash(bytes, 0, bytes.length));
    // Equal low bits give both the same slot.
    if (((first ^ second) & 0xfff) === 0) return expectLikeText(forms.map(fieldOf));
  }
});
