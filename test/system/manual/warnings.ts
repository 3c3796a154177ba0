import { SLOW_MACHINE } from '../../support/slow-machine.ts';

/** A warning without a logger, and with a logger one about an option. */
const WARNING = /^zab-ensemble (?:warn|error): |(?:WARN {2}|"message":")option /;
/** The examples cut networks and end servers on purpose. */
const LOST_PEER = /stopped (?:following|leading)|has announced no shutdown/;

/** The warnings in `output` that no example may cause. */
export const warningsIn = (output: string): string[] =>
  output.split('\n').filter((line) => WARNING.test(line) && !SLOW_MACHINE.test(line) && !LOST_PEER.test(line));
