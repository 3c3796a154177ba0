import { RunningChild } from './children.ts';
import { temporaryDirectory } from './directories.ts';

/* This program fails without cleaning up. Its child shares its output, which stays open as long as that child lives. */

new RunningChild(process.execPath, ['-e', 'setTimeout(() => {}, 120_000)'], { stdio: 'inherit' });
console.log(temporaryDirectory('kit'));
throw new Error('the program fails');
