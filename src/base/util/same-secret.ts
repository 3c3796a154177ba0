/**
 * Compares a string with a secret in constant time: it examines all characters, so the timing reveals at most the
 * length. `timingSafeEqual` needs Buffers, which would double the cost of a read under a `digest` ACL.
 */
export function isSameSecret(a: string, b: string): boolean {
  let difference = a.length ^ b.length;
  for (let i = 0; i < a.length; i++) difference |= a.charCodeAt(i) ^ b.charCodeAt(i);
  return difference === 0;
}
