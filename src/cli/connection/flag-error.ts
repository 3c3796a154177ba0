/** The value of a command-line option is unusable. `problem` continues a sentence that starts with the option. */
export class FlagError extends Error {
  constructor(
    readonly flag: string,
    readonly problem: string,
    options?: ErrorOptions,
  ) {
    super(`--${flag}${problem}`, options);
  }
}
