const samples = new WeakMap<object, object>();

/**
 * Keeps `sample` alive in place of the owner's previous one, and returns it. If a full garbage collection finds no
 * object with some hidden class, V8 discards that class and all optimised code that has met it. So short-lived objects
 * that pass through hot code need one survivor. A plain object literal does not, because its function keeps its class.
 */
export function keepShape<Sample extends object>(owner: object, sample: Sample): Sample {
  samples.set(owner, sample);
  return sample;
}
