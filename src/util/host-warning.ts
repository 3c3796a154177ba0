const host = globalThis as unknown as {
  /** Only Node has it. */
  readonly process?: { emitWarning?(message: string, type: string): void };
};

/** Shows a warning that needs no logger: as a process warning in Node, else on the console. */
export function emitHostWarning(message: string): void {
  if (host.process?.emitWarning === undefined) console.warn(`ZabWarning: ${message}`);
  else host.process.emitWarning(message, 'ZabWarning');
}
