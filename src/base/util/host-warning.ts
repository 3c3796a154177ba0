const host = globalThis as unknown as {
  /** Only Node.js has it. */
  readonly process?: { emitWarning?(message: string, type: string): void };
};

/** Emits a warning without a logger: as a process warning in Node.js, otherwise on the console. */
export function emitHostWarning(message: string): void {
  if (host.process?.emitWarning === undefined) console.warn(`ZabWarning: ${message}`);
  else host.process.emitWarning(message, 'ZabWarning');
}
