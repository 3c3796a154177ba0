/**
 * What `json()` needs of a [Standard Schema](https://standardschema.dev), version 1. The schemas of Zod, Valibot and
 * ArkType have this shape.
 */
export interface StandardSchema<Output, Input = Output> {
  readonly '~standard': {
    readonly version: 1;
    /** Returns `{ value }` or `{ issues }`. */
    readonly validate: (value: unknown) => unknown;
    /** Exists only for type inference. */
    readonly types?: { readonly input: Input; readonly output: Output } | undefined;
  };
}

interface Issue {
  readonly message: string;
  readonly path?: Iterable<PropertyKey | { readonly key: PropertyKey }>;
}

interface Verdict<Output> {
  readonly value: Output;
  readonly issues?: readonly Issue[];
}

/** How many issues an error message lists. */
const LISTED = 5;

export const isStandardSchema = (value: unknown): value is StandardSchema<unknown> =>
  typeof (value as Partial<StandardSchema<unknown>> | null)?.['~standard']?.validate === 'function';

/** Returns the schema's output. Throws a TypeError, whose property `issues` has the schema's issues if it found any. */
export function validated<Output>(schema: StandardSchema<Output, unknown>, value: unknown): Output {
  const verdict = schema['~standard'].validate(value) as Verdict<Output> | PromiseLike<unknown>;
  if ('then' in verdict) {
    verdict.then(undefined, () => {});
    // Zod also returns a promise when a synchronous function in the schema throws.
    throw new TypeError('the schema is asynchronous, which json() does not support, or one of its functions threw');
  }
  const { issues } = verdict;
  if (!issues) return verdict.value;
  const listed = Array.from(issues).slice(0, LISTED).map(describe);
  if (issues.length > LISTED) listed.push(`and ${issues.length - LISTED} more`);
  throw Object.assign(new TypeError(listed.join('; ')), { issues });
}

function describe({ message, path = [] }: Issue): string {
  const keys = Array.from(path, (part) => String(typeof part === 'object' ? part.key : part));
  return keys.length === 0 ? message : `${keys.join('.')}: ${message}`;
}
