import { OPEN_ACL, type ZabError } from '../../index.ts';
import { isOpenList } from '../../tree/acl.ts';
import { aclText, dataText } from '../files/text.ts';
import { type Change, isSameData, type SkipReason } from './differences.ts';
import { znodeJson } from './file-format.ts';
import { counted, type Znode } from './subtree.ts';

/* The differences between a subtree and a target, for people and as JSON. */

/** How many characters of data a line shows, and how many of them precede the first difference. */
const SHOWN = 60;
const CONTEXT = 15;

const SKIPS: Readonly<Record<SkipReason, string>> = {
  ephemeral: 'ephemeral',
  mode: 'the mode differs and cannot be changed',
  data: 'keeps its other data',
  acl: 'keeps its other ACL and its data, so check that it is protected',
  number: 'another znode has its sequence number, so it is NOT restored; import to another path to get both',
  id: 'the target has a job with its id, or keeps that id',
};

export function changeText(change: Change): string {
  const { type, path } = change;
  switch (type) {
    case 'create':
      return `+ ${path} ${creationText(change.to)}`;
    case 'data':
      if (isSameData(change.from.data, change.to.data)) return `~ ${path} is written again with the rest of its key`;
      return `~ ${path} data ${differenceText(dataText(change.from.data), dataText(change.to.data))}`;
    case 'acl':
      return `~ ${path} acl ${aclText(change.from.acl ?? [])} -> ${aclText(change.to.acl ?? [])}`;
    case 'sequence':
      return `~ ${path} sequence ${change.from} -> ${change.to}`;
    case 'delete':
      return `- ${path}`;
    default:
      return `! ${path} ${SKIPS[change.reason]}`;
  }
}

function creationText({ data, acl = OPEN_ACL, mode, ttl }: Znode): string {
  const words = [excerpt(dataText(data), 0)];
  if (mode !== 'persistent') words.push(ttl === undefined ? mode : `ttl ${ttl}`);
  if (!isOpenList(acl)) words.push(`acl ${aclText(acl)}`);
  return words.join(' ');
}

function differenceText(from: string, to: string): string {
  let same = 0;
  while (same < from.length && from[same] === to[same]) same++;
  const start = same < SHOWN - CONTEXT ? 0 : same - CONTEXT;
  return `${excerpt(from, start)} -> ${excerpt(to, start)}`;
}

const excerpt = (text: string, start: number): string =>
  `${start > 0 ? '…' : ''}${text.slice(start, start + SHOWN)}${text.length > start + SHOWN ? '…' : ''}`;

export function changeJson(change: Change): string {
  const { type, path } = change;
  if (type === 'create') return JSON.stringify({ type, ...znodeJson(change.to) });
  if (type === 'delete') return JSON.stringify({ type, path });
  if (type === 'data' || type === 'acl')
    return JSON.stringify({ type, path, from: znodeJson(change.from)[type], to: znodeJson(change.to)[type] });
  return JSON.stringify({ type, path, ...(change as object) });
}

/** Numbers of znodes. */
export interface Summary {
  readonly created: number;
  readonly changed: number;
  readonly deleted: number;
  readonly skipped: number;
}

export function summaryOf(changes: readonly Change[]): Summary {
  const pathsOf = (...types: readonly Change['type'][]): Set<string> =>
    new Set(changes.filter(({ type }) => types.includes(type)).map(({ path }) => path));
  const created = pathsOf('create');
  return {
    created: created.size,
    changed: pathsOf('data', 'acl', 'sequence').difference(created).size,
    deleted: pathsOf('delete').size,
    skipped: pathsOf('skip').size,
  };
}

export const summaryText = ({ created, changed, deleted, skipped }: Summary, isDryRun: boolean): string =>
  isDryRun
    ? `dry run: would create ${counted(created)}, change ${changed}, delete ${deleted} and skip ${skipped}`
    : `created ${counted(created)}, changed ${changed}, deleted ${deleted}, skipped ${skipped}`;

/** One line for each reason why znodes were skipped. */
export function skipNotes(changes: readonly Change[]): string[] {
  return Object.entries(SKIPS).flatMap(([reason, text]) => {
    const skipped = changes.filter((change) => change.type === 'skip' && change.reason === reason);
    return skipped.length === 0 ? [] : [`skipped ${counted(skipped.length)}, such as ${skipped[0].path}: ${text}`];
  });
}

/** Why the servers did not accept a request, without the client's advice on retrying it. */
export function causeText({ code, message, outcome, path }: ZabError): string {
  if (code === 'CONNECTION_LOSS' && outcome === 'unknown') return 'the connection to the server was lost';
  if (code !== 'INVALID_ACL') return message;
  return `the target does not accept the ACL of ${path}, perhaps because it lacks a scheme: see --ignore-acls`;
}
