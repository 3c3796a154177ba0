import { fileURLToPath } from 'node:url';
import { beforeAll, describe, expect, test } from 'vitest';
import { bundle } from '../../support/bundle.ts';
import { runChild } from '../../support/children.ts';
import { temporaryDirectory } from '../../support/directories.ts';
import { networkNamespace } from '../../support/namespace.ts';
import { has } from '../../support/prerequisites.ts';
import { FORMS } from './closed-forms.ts';

/* No form of node gives its data to a stranger. The forms that are open on purpose show that the stranger would get it. */

const PROGRAM = fileURLToPath(await bundle(new URL('children/closed-ports.ts', import.meta.url)));

describe.runIf(has('permission to create network namespaces'))('beyond loopback', () => {
  let outcomes: object;
  beforeAll(async () => {
    const { address, prefix } = await networkNamespace();
    const [command, ...args] = [...prefix, process.execPath, PROGRAM, address, temporaryDirectory('closed')];
    outcomes = JSON.parse((await runChild(command, args, { timeout: 140_000 })).stdout);
  });

  test.each(Object.entries(FORMS))('%s', (name, [, expected]) => expect(outcomes[name]).toEqual(expected));
});
