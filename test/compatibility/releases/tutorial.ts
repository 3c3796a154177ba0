import { mkdirSync, writeFileSync } from 'node:fs';
import { basename, join } from 'node:path';
import { blocksOf } from '../../system/manual/blocks.ts';

export const TUTORIAL_PAGES = ['first-server', 'three-instances', 'service', 'test', 'production'];

/** Keeps the programs and commands of Getting started and of the guide to a service, without the installation. */
export function keepTutorial(folder: string): void {
  mkdirSync(folder);
  for (const page of [...TUTORIAL_PAGES.map((name) => `getting-started/${name}`), 'guides/own-service']) {
    const blocks = ['js', 'sh'].flatMap((language) =>
      blocksOf(`docs/${page}.md`, language)
        .filter((block) => !block.startsWith('npm '))
        .map((block) => `\`\`\`${language}\n${block}\`\`\`\n`),
    );
    writeFileSync(join(folder, `${basename(page)}.txt`), blocks.join('\n'));
  }
}
