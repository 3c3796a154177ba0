import { readdirSync, readFileSync, writeFileSync } from 'node:fs';
import { join, resolve } from 'node:path';
import type { Plugin } from 'esbuild';

const INTRODUCTION = `The files in this directory contain code from the packages below. Distribute these notices with any bundle
that contains zab-ensemble. Where a package offers a choice of licences, zab-ensemble uses the first.`;

const PACKAGE_DIRECTORY = /^(?:.*\/)?node_modules\/(?:@[^/]+\/)?[^/]+/;
const LICENCE_TERMS = /permission is hereby granted|redistribution and use|software is provided/i;

const read = (path: string): string => readFileSync(path, 'utf8').replaceAll('\r\n', '\n').trimEnd();

/** A source file that a package took from another project has that project's licence in a comment. */
const licenceComments = (source: string): string[] =>
  (read(source).match(/^\/\*.*?\*\//gms) ?? []).filter((comment) => LICENCE_TERMS.test(comment));

function noticeOf(directory: string, sources: ReadonlySet<string>): string {
  const { name, version, license } = JSON.parse(read(join(directory, 'package.json'))) as Record<string, string>;
  const textsOf = (pattern: RegExp): string[] =>
    readdirSync(directory)
      .filter((file) => pattern.test(file))
      .map((file) => read(join(directory, file)))
      .filter((text) => text !== '');
  const licences = textsOf(/^(?:licen[cs]e|copying)\b/i);
  if (licences.length === 0) throw new Error(`${name} is bundled, but ${directory} has no licence text`);
  const texts = new Set([...licences, ...textsOf(/^notice\b/i), ...[...sources].sort().flatMap(licenceComments)]);
  return [`===== ${name} ${version}: ${license ?? 'see below'} =====`, ...texts].join('\n\n');
}

/**
 * Writes to `file` the licences of the packages in the output of all builds that share this plugin. A package without
 * a licence text fails its build.
 */
export function licenceNotices(file: string): Plugin {
  const packages = new Map<string, Set<string>>();
  return {
    name: 'licence notices',
    setup({ initialOptions, onEnd }) {
      initialOptions.metafile = true;
      const base = initialOptions.absWorkingDir ?? '.';
      onEnd(({ metafile }) => {
        for (const input of Object.values(metafile?.outputs ?? {}).flatMap(({ inputs }) => Object.keys(inputs))) {
          const match = PACKAGE_DIRECTORY.exec(input);
          if (match === null) continue;
          const directory = resolve(base, match[0]);
          packages.set(directory, (packages.get(directory) ?? new Set<string>()).add(resolve(base, input)));
        }
        // tsup has no hook for the end of all builds, so each one writes what is known so far.
        const notices = [...packages].map(([directory, sources]) => noticeOf(directory, sources)).sort();
        writeFileSync(file, `${[INTRODUCTION, ...notices].join('\n\n\n')}\n`);
      });
    },
  };
}
