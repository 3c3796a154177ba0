import { expect, test } from 'vitest';
import { manualPages } from '../system/manual/blocks.ts';
import { readText } from './files.ts';
import { checkSpans, type Span, spansOfComments, spansOfPage } from './inline-examples.ts';

/** Spans that start like this look like options of the library. The key says what they are instead. */
const OTHERS: Readonly<Record<string, readonly string[]>> = {
  'a setting of another program': [
    "library: { type: 'commonjs-static' }",
    'vi.useFakeTimers',
    'forcePathStyle: true',
    'kill_timeout: 40000',
    'podManagementPolicy: Parallel',
    'publishNotReadyAddresses: true',
    'terminationGracePeriodSeconds: 45',
  ],
  'a value, a result or a type': ['{ at: string }', "{ ...old, role: 'user' }", '{ value }', '{ issues }'],
  'a mistake that the manual describes': ['{ sequence: true }'],
  'an argument whose type is no interface of options': [
    'held: false',
    'node: true',
    'returned: Infinity',
    'run({ skip: console.warn })',
    '{ ...transport, open }',
  ],
};

const WRONG: readonly Span[] = [
  ...spansOfPage('wrong.md', "`earlyComit: true`, `admin: { prot: 1 }`, `thread: 'yes'`, `lock.run(job, { timeOut })`"),
  ...spansOfPage('wrong.md', "| `connect(servers, { auth: { scheme: 'digest', credential } })` |"),
  {
    path: 'wrong.ts',
    code: "{ scheme: 'digest', credential: 'user:password' }",
    of: "import('./src/index.ts').ConnectOptions['auth']",
  },
];

test('the options in the sentences and tables of the manual and in doc comments compile, and wrong ones do not', () => {
  const pages = manualPages().filter((page) => !page.startsWith('docs/internals/'));
  const spans = [...pages.flatMap((page) => spansOfPage(page, readText(page))), ...spansOfComments()];
  const { checked, refused } = checkSpans([...spans, ...WRONG]);
  expect(checked.length).toBeGreaterThan(100);
  expect(checked).toContainEqual(expect.objectContaining({ of: expect.stringContaining("ConnectOptions['auth']") }));
  const others = Object.values(OTHERS).flat();
  expect(refused.filter(({ code }) => !others.some((other) => code.startsWith(other)))).toEqual(WRONG);
  expect(others.filter((other) => !refused.some(({ code }) => code.startsWith(other)))).toEqual([]);
});
