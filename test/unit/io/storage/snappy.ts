import { compress } from 'snappyjs';

export const SNAPPY_HEADER = Buffer.from('82534e41505059000000000100000001', 'hex');

/** A compressed block with its length. */
export function framed(block: Uint8Array, length = block.length): Buffer {
  const prefix = Buffer.alloc(4);
  prefix.writeUInt32BE(length);
  return Buffer.concat([prefix, block]);
}

/** Compresses bytes in the stream format of snappy-java. */
export function snappyStream(bytes: Uint8Array, blockBytes = 0x8000): Buffer {
  const parts: Buffer[] = [SNAPPY_HEADER];
  for (let at = 0; at < bytes.length; at += blockBytes)
    parts.push(framed(compress(bytes.subarray(at, at + blockBytes))));
  return Buffer.concat(parts);
}
