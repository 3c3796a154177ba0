import { existsSync } from 'node:fs';
import type { TextFile } from '../../base/util/text-file.ts';
import { type Property, readProperties } from '../../operations/zoo-cfg/properties.ts';

/** The keys whose values are paths. */
const PATH_KEY =
  /^(?:data(?:Log)?Dir|dynamicConfigFile|java\.security\.auth\.login\.config|authProvider\..+|ssl\..+\.(?:location|passwordPath))$/;

/** The text of a configuration file, and one note for each setting that depends on its encoding. */
export interface ConfigText {
  readonly text: string;
  readonly notes: readonly string[];
}

/**
 * Settings are read as they were typed. ZooKeeper and releases up to 0.3.0 read them as ISO 8859-1 and might have
 * created files under those names, so such a path is kept while it is in use: the server would otherwise start empty.
 */
export function configTextOf({ text, latin1, encoding }: TextFile): ConfigText {
  if (text === latin1) return { text, notes: [] };
  const [typed, former] = [text, latin1].map(propertiesOrNone);
  const [lines, formerLines] = [text, latin1].map((all) => all.split(/\r\n|\r|\n/));
  const notes: string[] = [];
  for (const [index, { key, value, line }] of typed.entries()) {
    const other = former[index];
    if (other === undefined || (other.key === key && other.value === value)) continue;
    const isPath = PATH_KEY.test(key);
    // An unknown key can be part of a password.
    const where = isPath ? `line ${line}: ${key}` : `line ${line}`;
    if (isPath && isInUse(other.value, value)) {
      const end = typed[index + 1]?.line ?? lines.length + 1;
      for (let at = line - 1; at < end - 1; at++) lines[at] = formerLines[at];
      notes.push(
        `${where} is read as ISO 8859-1, as in ZooKeeper, because ${other.value} exists. To use ${value}, stop the server and move it there`,
      );
    } else {
      notes.push(
        `${where} is read as ${encoding}, but ZooKeeper and releases up to 0.3.0 read it as ISO 8859-1. Write characters outside ASCII as \\uXXXX`,
      );
    }
  }
  return { text: lines.join('\n'), notes };
}

/** Data under the former name always wins, because the last server to use that name had no other. */
const isInUse = (former: string, typed: string): boolean =>
  existsSync(`${former}/version-2`) || (existsSync(former) && !existsSync(typed));

/** The parser reports syntax errors. */
function propertiesOrNone(text: string): Property[] {
  try {
    return readProperties(text);
  } catch {
    return [];
  }
}
