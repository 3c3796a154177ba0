import { join } from 'node:path';
import ts from 'typescript';
import { expect, test } from 'vitest';
import { MAX_INT } from '../../../../src/base/util/integer.ts';
import { settingOf } from '../../../../src/operations/zoo-cfg/settings.ts';
import type { Settings } from '../../../../src/server/options/setting.ts';
import { FLEET_SETTINGS, NODE_SETTINGS } from '../../../../src/server/options/settings.ts';
import { readText, root } from '../../../repo/files.ts';

/* Fills in the columns Default and Meaning of the reference: `npm test -- options/reference -u`. */

const PAGE = 'docs/reference/options.md';
const SETTINGS: Settings = { ...NODE_SETTINGS, ...FLEET_SETTINGS };

type Options = Record<string, { default: string; meaning: string }>;

const oneLine = (comment: ts.JSDoc['comment']): string =>
  (ts.getTextOfJSDocComment(comment) ?? '').replaceAll(/\s+/g, ' ').replaceAll(/\{@link (\S+?) ?\}/g, '`$1`');

/** The doc comments of the own properties of some interfaces. */
function optionsOf(file: string, ...names: string[]): Options {
  const source = ts.createSourceFile(file, readText(`src/${file}`), ts.ScriptTarget.Latest, true);
  const types = source.statements.filter(ts.isInterfaceDeclaration).filter(({ name }) => names.includes(name.text));
  expect(types).toHaveLength(names.length);
  const described = (member: ts.TypeElement) => {
    const doc = ts.getJSDocCommentsAndTags(member).find(ts.isJSDoc);
    const stated = oneLine(doc?.tags?.find(({ tagName }) => tagName.text === 'default')?.comment);
    return { default: stated || (member.questionToken ? 'none' : 'required'), meaning: oneLine(doc?.comment) };
  };
  return Object.fromEntries(
    types.flatMap(({ members }) => members.map((one) => [one.name!.getText(), described(one)])),
  );
}

const NODE: Options = {
  ...optionsOf('api/node-options.ts', 'PortableNodeOptions'),
  ...optionsOf('api/ensemble-node-options.ts', 'EnsembleNodeOptions'),
  ...optionsOf('seams/quorum-security.ts', 'QuorumSecurity'),
  ...optionsOf('seams/tls.ts', 'ClientSecurity'),
};
const FLEET = optionsOf('api/fleet-options.ts', 'FleetOptions');

/** The options below each heading. All other sections have those of a node. */
const SECTIONS: Record<string, Options> = {
  'A fleet': FLEET,
  'Admin port': optionsOf('seams/http.ts', 'HttpAddress', 'AdminOptions'),
  quorumSasl: optionsOf('seams/quorum-security.ts', 'QuorumSaslOptions'),
  Joining: optionsOf('api/join-options.ts', 'JoinSettings'),
  createTestEnsemble: {},
  openSession: optionsOf('api/session.ts', 'SessionOptions'),
  connect: {
    ...optionsOf('client/remote/options.ts', 'ConnectOptions'),
    ...optionsOf('nodejs/connect.ts', 'ConnectOptions'),
  },
};

const nameIn = (row: string): string => /^\| \[?`(\w+)`(?:\]\S+)? \|/.exec(row)?.[1] ?? '';

function rangeOf(name: string): string {
  const { min = 0, max = MAX_INT } = SETTINGS[name]?.range ?? {};
  return max < MAX_INT ? ` From ${min} to ${max}.` : min > 1 ? ` At least ${min}.` : '';
}

test('the reference has the doc comment and the range of each option', async () => {
  let options = NODE;
  const lines = readText(PAGE)
    .split('\n')
    .map((line) => {
      if (line.startsWith('#')) options = SECTIONS[line.replace(/^#+ /, '')] ?? NODE;
      const option = options[nameIn(line)];
      if (option === undefined) return line;
      const [, first, , , ...rest] = line.split('|');
      return `|${first}| ${option.default} | ${option.meaning}${rangeOf(nameIn(line))} |${rest.join('|')}`;
    });
  await expect(lines.join('\n')).toMatchFileSnapshot(join(root, PAGE));
});

test('the reference names every option', () => {
  const names = [NODE, optionsOf('api/members.ts', 'ServerSpec'), ...Object.values(SECTIONS)].flatMap(Object.keys);
  const page = readText(PAGE);
  expect(names.filter((name) => !page.includes(`\`${name}\``))).toEqual([]);
});

test.each(Object.entries(SETTINGS))('the documented default and key of %s are the real ones', (name, setting) => {
  const [documented] = (NODE[name] ?? FLEET[name]).default.split(';');
  if (setting.default !== undefined) expect(documented.replaceAll("'", '')).toBe(String(setting.default));
  if (setting.key === undefined) return;
  const rows = readText(PAGE).split('\n');
  expect(rows.find((row) => nameIn(row) === name)?.split('|')[4]).toContain(`\`${setting.key}\``);
  expect(settingOf(setting.key)).toBeDefined();
});
