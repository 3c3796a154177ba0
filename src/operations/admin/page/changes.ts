import type { PageChange, Znode } from '../page-views.ts';
import { AclField, aclTable, OPEN } from './acl.ts';
import { base64, requestChange, UnreachableError } from './api.ts';
import { DataField } from './data-field.ts';
import { button, fill, h } from './dom.ts';
import { bestFormat, bytesOf, shown } from './format.ts';
import { linkTo } from './links.ts';

/** The definition of an edit dialog. */
interface EditDialog {
  readonly title: string;
  /** The label of the submit button. */
  readonly action: string;
  readonly fields: readonly HTMLElement[];
  /** The change that the fields describe, conditional on this version. Throws if a field is invalid. */
  change(version: number): PageChange;
  readonly version?: number;
  /** Whether the fields still have what the znode had, so that there is nothing to write. */
  isUnedited?(): boolean;
  /** After a version conflict: a view of the current state, and its version. */
  conflict?(now: Znode): readonly [HTMLElement, version: number];
  /** The path to navigate to after the change. */
  next?(path: string): string;
}

/** Buttons for the changes that these credentials permit on a znode. */
export function changeButtons(znode: Znode, signal: AbortSignal): HTMLElement[] {
  const { may, stat = {}, isHidden } = znode;
  if (may === undefined) return [];
  const isComplete = !isHidden && (znode.data == null ? 0 : bytesOf(znode.data).length) === stat.dataLength;
  const editings: [boolean, string, () => EditDialog][] = [
    [may.create && stat.ephemeralOwner == null, 'New child', () => createDialog(znode)],
    [may.setData && isComplete, 'Edit data', () => dataDialog(znode)],
    [may.setAcl, 'Edit ACL', () => aclDialog(znode)],
    [may.delete, 'Delete', () => deleteDialog(znode)],
  ];
  return editings.flatMap(([isOffered, text, editing]) =>
    isOffered ? [h('button', { class: 'changing', onclick: () => open(editing(), znode, signal) }, text)] : [],
  );
}

function createDialog({ path }: Znode): EditDialog {
  const name = h('input', {
    required: true,
    pattern: '[^\\/]+',
    autocapitalize: 'off',
    autocomplete: 'off',
    spellcheck: 'false',
  });
  const isNumbered = h('input', { type: 'checkbox' });
  const data = new DataField(new Uint8Array());
  const acl = new AclField(OPEN);
  const more = h('details', {}, h('summary', {}, 'ACL'), acl.element);
  return {
    title: `New child of ${path}`,
    action: 'Create',
    fields: [h('label', {}, 'Name', name), h('label', {}, isNumbered, 'append a sequence number'), data.element, more],
    change: () => ({
      kind: 'create',
      path: `${path === '/' ? '' : path}/${name.value}`,
      data: base64(data.data()),
      acl: acl.acl(),
      isSequential: isNumbered.checked,
    }),
  };
}

const dataOf = ({ data }: Znode): Uint8Array => (data == null ? new Uint8Array() : bytesOf(data));

function dataNow(znode: Znode): readonly [HTMLElement, number] {
  const data = dataOf(znode);
  const text = znode.isHidden ? '(hidden by its ACL)' : shown(data, bestFormat(data));
  return [h('pre', { tabindex: 0, 'aria-label': 'Current data' }, text), Number(znode.stat?.version ?? -1)];
}

function dataDialog(znode: Znode): EditDialog {
  const { path } = znode;
  const field = new DataField(dataOf(znode));
  return {
    title: `Data of ${path}`,
    action: 'Save',
    fields: [field.element],
    version: Number(znode.stat?.version),
    change: (version) => ({ kind: 'setData', path, data: base64(field.data()), version }),
    isUnedited: () => base64(field.data()) === (znode.data ?? ''),
    conflict: dataNow,
  };
}

function aclDialog({ path, acl, stat }: Znode): EditDialog {
  const field = new AclField(acl ?? []);
  return {
    title: `ACL of ${path}`,
    action: 'Save',
    fields: [field.element],
    version: Number(stat?.aversion),
    change: (version) => ({ kind: 'setAcl', path, acl: field.acl(), version }),
    conflict: (now) => [aclTable(now.acl ?? []), Number(now.stat?.aversion)],
  };
}

function deleteDialog({ path, stat }: Znode): EditDialog {
  return {
    title: `Delete ${path}?`,
    action: 'Delete',
    fields: [],
    // Without READ permission the version is unknown, so any version is deleted.
    version: Number(stat?.version ?? -1),
    change: (version) => ({ kind: 'delete', path, version }),
    conflict: dataNow,
    next: () => path.slice(0, path.lastIndexOf('/')) || '/',
  };
}

/** Shows a dialog until the change is applied or cancelled. */
function open(
  { title, action, fields, change, conflict, next = (path) => path, ...from }: EditDialog,
  { stat }: Znode,
  signal: AbortSignal,
): void {
  let { version = 0, isUnedited } = from;
  let czxid = conflict && stat?.czxid;
  const message = h('div', { role: 'alert' });
  const confirm = h('button', { class: 'main' }, action);
  const cancel = button('Cancel', () => dialog.close());
  const submit = async (event: Event): Promise<void> => {
    event.preventDefault();
    confirm.disabled = true;
    try {
      if (isUnedited?.()) return dialog.close();
      const changed = await requestChange({ ...change(version), czxid }, leaving.signal);
      if (changed.znode === undefined) {
        dialog.close();
        return goTo(next(changed.path));
      }
      const { znode } = changed;
      if (!znode.exists || conflict === undefined) throw new Error('Another client has deleted the znode.');
      const [now, itsVersion] = conflict(znode);
      version = itsVersion;
      isUnedited = undefined;
      czxid = znode.stat?.czxid;
      fill(message, h('p', { class: 'warn' }, `Another client has changed the znode. Version ${version} is:`), now);
      fill(confirm, `${action} anyway`);
    } catch (error) {
      const outcome = error instanceof UnreachableError && ' The outcome is unknown: check the znode.';
      if (!leaving.signal.aborted) fill(message, h('p', { class: 'bad' }, (error as Error).message, outcome));
    } finally {
      confirm.disabled = false;
    }
  };
  const form = h(
    'form',
    { onsubmit: (event) => void submit(event) },
    h('h2', { id: 'editing' }, title),
    ...fields,
    message,
    h('div', { class: 'row' }, confirm, cancel),
  );
  const leaving = new AbortController();
  const close = (): void => {
    leaving.abort();
    dialog.remove();
  };
  const dialog = h('dialog', { 'aria-labelledby': 'editing', onclose: close }, form);
  signal.addEventListener('abort', () => dialog.close(), { once: true });
  document.body.append(dialog);
  dialog.showModal();
}

/** Navigates to the current state of a znode, and reloads it if it is already shown. */
function goTo(path: string): void {
  const hash = linkTo(path);
  if (location.hash === hash) dispatchEvent(new HashChangeEvent('hashchange'));
  else location.hash = hash;
}
