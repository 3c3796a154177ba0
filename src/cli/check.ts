import { findDirectoryProblems, findFileProblems } from '../nodejs/zoo-cfg/directories.ts';
import { ConfigurationError, type ConfiguredServer, describeServer } from './configured-server.ts';
import { checkData } from './inspect.ts';

/** `--check`: reports whether the server could run on this machine. */
export async function check({ command, options, log }: ConfiguredServer): Promise<void> {
  const { file, auditFile, isJson } = command;
  const { dataDir = '', dataLogDir = dataDir } = options;
  const problems = await findDirectoryProblems([dataDir, dataLogDir]);
  if (problems.length === 0) await checkData(options, log).catch((error: Error) => problems.push(error.message));
  if (auditFile !== undefined) problems.push(...(await findFileProblems(auditFile)));
  if (problems.length > 0) throw new ConfigurationError(problems.map((problem) => `${file}: ${problem}`).join('\n'));
  // Scripts match this wording.
  const text = `${file} is in order: ${describeServer(options)}`;
  if (isJson) log('info', text);
  else process.stdout.write(`${text}\n`);
}
