import { test } from 'vitest';
import { campaign } from './campaign.ts';

test('two Apache servers and one of ours', () => campaign('aoa'));
test('one Apache server and two of ours', () => campaign('oao'));
test('our observer with three Apache servers', () => campaign('aaaO'));
test('an Apache observer with three of our servers', () => campaign('oooA'));
