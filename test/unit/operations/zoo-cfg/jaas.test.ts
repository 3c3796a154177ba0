import { expect, test } from 'vitest';
import { JaasFile } from '../../../../src/operations/zoo-cfg/jaas.ts';

/* What Java's own reader of these files makes of the same text. */

const MODULE = 'org.apache.zookeeper.server.auth.DigestLoginModule required';
const section = (options: string): JaasFile => new JaasFile(`Server { ${MODULE} ${options}; };`);

test.each<[what: string, options: string, users: Record<string, string>]>([
  ['in quotes', 'user_a="x y" user_b="@{}=;"', { a: 'x y', b: '@{}=;' }],
  ['bare', 'user_a=a1.b-c_d$e*', { a: 'a1.b-c_d$e*' }],
  ['in any script', 'user_a="ä€" user_b=ä', { a: 'ä€', b: 'ä' }],
  ['empty', 'user_a=""', { a: '' }],
  ['with escaped characters', String.raw`user_a="a\"b\\c\nd\101\9"`, { a: 'a"b\\c\ndA9' }],
  ['given twice', 'user_a=x user_a=y', { a: 'y' }],
  ['of a name in quotes', '"user_a b"=x', { 'a b': 'x' }],
  ['beside other options', 'debug=true user_a=x', { a: 'x' }],
])('a password %s', (_, options, users) => {
  expect(section(options).users('Server')).toEqual(users);
});

test('comments, several sections and login modules', () => {
  const file = new JaasFile(`
    // c @ {
    /* a ' */ Server /* } */ {
      ${MODULE} // the first
        user_a="//x";
      ${MODULE.replace('required', 'OPTIONAL')} user_b="/*y*/";
    };
    QuorumLearner { ${MODULE} username="peer" password="between"; };
    Empty { };`);
  expect(file.users('Server')).toEqual({ a: '//x', b: '/*y*/' });
  expect(file.login('QuorumLearner')).toEqual({ username: 'peer', password: 'between' });
  expect(file.users('server')).toBeUndefined();
  expect(file.login('Client')).toBeUndefined();
});

test.each<[what: string, text: string, message: string]>([
  ['no ; after a section', `Server { ${MODULE} user_a="x"; }`, 'line 1: ; is missing after the } of a section'],
  ['no ; after the options', `Server {\n ${MODULE} user_a="x"\n};`, 'line 3: an option or ; is expected before }'],
  ['no }', `Server { ${MODULE} user_a="x";\n`, 'line 2: a login module or } is expected'],
  ['no {', 'Server', 'line 1: { is missing after the name of a section'],
  [
    'a comment as in zoo.cfg',
    '# users\nServer { };',
    'line 1: # does not begin a comment: use //, or put the value in double quotes',
  ],
  ['single quotes', `Server {\n${MODULE}\nuser_a='x'; };`, 'line 3: a value with characters other'],
  ['a line break in quotes', `Server { ${MODULE} user_a="x\ny"; };`, 'line 1: a value with characters other'],
  [
    'a special character in a bare value',
    `Server { ${MODULE} user_a=secret@x; };`,
    'line 1: a value with characters other',
  ],
  ['no flag', 'Server { Module user_a=x; };', 'line 1: required, requisite, sufficient or optional must follow'],
  [
    'a space in a bare value',
    `Server { ${MODULE} user_a=my secret; };`,
    'line 1: = is missing after the name of an option',
  ],
  ['a section twice', `Server { };\nServer { };`, 'line 2: duplicate section'],
])('a file with %s is rejected', (_, text, message) => {
  const read = (): JaasFile => new JaasFile(text);
  expect(read).toThrow(RangeError);
  expect(read).toThrow(message);
  expect(read).not.toThrow(/secret/);
});

test('a section that is not for password authentication is rejected on use', () => {
  const file = new JaasFile(`
    Kerberos { com.sun.security.auth.module.Krb5LoginModule required keyTab="/etc/zk.keytab" useKeyTab=true; };
    Other { com.example.Module required; };
    NoUser { ${MODULE}; };
    Property { ${MODULE} user_a="\${user.home}"; };`);
  expect(() => file.users('Kerberos')).toThrow('section Kerberos: Kerberos is not supported; use org.apache');
  expect(() => file.login('Other')).toThrow('section Other: only org.apache');
  expect(() => file.users('NoUser')).toThrow('section NoUser: has no user; add a line user_NAME="password"');
  expect(() => file.login('NoUser')).toThrow('section NoUser: requires username and password');
  expect(() => file.users('Property')).toThrow('section Property: user_a has a Java property');
});
