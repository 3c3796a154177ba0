import { type Spread, showSpread } from './stats.ts';

/** What a row of the bench is run with. */
export interface Settings {
  /** Folder for the data of replicas. */
  readonly folder: string;
  readonly quick: boolean;
  /** Selects the cases of a row that has many. */
  readonly cases?: RegExp;
  /** How many znodes a row has that asks for it. */
  readonly znodes?: number;
  /** Leaves out Apache ZooKeeper: only builds of this project are compared. */
  readonly isAlone?: boolean;
}

/** One line of the result. */
export interface Result {
  readonly what: string;
  readonly unit: string;
  readonly value: Spread;
  readonly show: (n: number) => string;
  /** Further figures of the same runs. */
  readonly note?: string;
  /** The target to reach, and whether more is better. */
  readonly target?: { readonly value: number; readonly better: 'more' | 'less' };
  /** Past this the command fails. */
  readonly limit?: number;
}

/** A measurement that can be asked for by name. */
export interface Row {
  readonly name: string;
  /** What is done, in a sentence or two. */
  readonly how: string;
  /** Says how the processes are warmed up, or why they are not. */
  readonly warmth: string;
  run(settings: Settings): Promise<Result[]>;
  /**
   * Yields its results again and again, each after a fraction of a second, so that two builds can take turns faster
   * than the machine changes its speed. All its processes have started before the first one.
   */
  turns?(settings: Settings): AsyncGenerator<Result, void>;
}

/** Such a turn, s, and how often each result is measured. */
export const TURN = { leadIn: 0.05, seconds: 0.25, count: 8 } as const;

export const whole = (n: number): string => Math.round(n).toLocaleString('en-GB');
export const tenths = (n: number): string => n.toFixed(1);
export const hundredths = (n: number): string => n.toFixed(2);

export function line({ what, unit, value, show, note, target }: Result): string {
  const figures = `${showSpread(value, show)} ${unit}`;
  const verdict =
    target === undefined ? '' : `target ${show(target.value)}: ${meets(value.median, target) ? 'reached' : 'MISSED'}`;
  return `  ${what.padEnd(46)} ${figures.padEnd(46)} n=${value.runs}  ${[note ?? '', verdict].filter((s) => s !== '').join('; ')}`;
}

const meets = (median: number, target: { value: number; better: 'more' | 'less' }): boolean =>
  target.better === 'more' ? median >= target.value : median <= target.value;

export const exceeded = ({ value, limit }: Result): boolean => limit !== undefined && value.median > limit;
