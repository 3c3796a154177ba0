/**
 * A source of random numbers for jitter, session ids, the basic election and SASL nonces. The nonces must be
 * unpredictable.
 */
export interface Random {
  /** An integer n with 0 <= n < bound; `bound` is 1 .. 2^32. */
  below(bound: number): number;
}
