import { DECIMAL, INT, LONG, type NumberFormat } from '../../base/model/number-formats.ts';
import { decimal, int, long } from './codecs.ts';

export const numberFormatOf = (codec: object): NumberFormat | undefined =>
  codec === int ? INT : codec === long ? LONG : codec === decimal ? DECIMAL : undefined;
