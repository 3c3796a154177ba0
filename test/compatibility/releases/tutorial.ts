import { mkdirSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { blocksOf } from '../../system/manual/project.ts';

export const TUTORIAL_PAGES = ['first-server', 'three-instances', 'service', 'test', 'production'];

/** Keeps the programs and commands of each page of Getting started, without the installation. */
export function keepTutorial(folder: string): void {
  mkdirSync(folder);
  for (const page of TUTORIAL_PAGES) {
    const blocks = ['js', 'sh'].flatMap((language) =>
      blocksOf(`docs/getting-started/${page}.md`, language)
        .filter((block) => !block.startsWith('npm '))
        .map((block) => `\`\`\`${language}\n${block}\`\`\`\n`),
    );
    writeFileSync(join(folder, `${page}.txt`), blocks.join('\n'));
  }
}
