/** Emits a warning without a logger, as a process warning. */
export const emitHostWarning = (message: string): void => process.emitWarning(message, 'ZabWarning');
