/** How a scheme interprets the ids in ACLs. */
export interface AclScheme {
  /** Whether this id is valid in an ACL. */
  isValid(aclId: string): boolean;
  /** Whether the id in an ACL matches the requester with the identity `id`. */
  matches(id: string, aclId: string): boolean;
}

/** A server's identity rules in addition to ZooKeeper's built-in schemes. */
export interface AclRules {
  /** A digest id that passes every ACL. */
  readonly superDigest: string | null;
  /** Schemes of the application. */
  readonly schemes: ReadonlyMap<string, AclScheme>;
}

export const PLAIN_RULES: AclRules = { superDigest: null, schemes: new Map() };

/** The type of one part of a name, with `=`. */
const TYPE =
  /\s*(?:CN|C|L|ST?|O|OU|T|IP|STREET|DC|DNQ|DNQUALIFIER|SURNAME|GIVENNAME|INITIALS|GENERATION|EMAIL|EMAILADDRESS|UID|SERIALNUMBER|(?:OID\.)?[0-2](?:\.\d+)+)\s*=\s*/iy;
/**
 * The value of one part of a name: bytes, quoted, or with a backslash before special characters. Then a separator or
 * the end.
 */
const VALUE =
  /(?:#(?:[\da-f]{2})+|"(?:[^"\\]|\\.)*"\s*|(?!#)(?:[^,+;<>"\\]|\\(?:[,=+<>#;"\\ ]|[\da-f]{2}))*)([,+;]|$)/isy;

/** Whether Java parses a text as a certificate subject: the rule for ids of scheme x509. */
export function isDistinguishedName(text: string): boolean {
  if (text === '') return true;
  for (let at = 0; ; at = VALUE.lastIndex) {
    TYPE.lastIndex = at;
    if (!TYPE.test(text)) return false;
    VALUE.lastIndex = TYPE.lastIndex;
    const value = VALUE.exec(text);
    if (value === null || value[1] === '') return value !== null;
  }
}

/** Whether a text reads as `name[/host][@REALM]`: the rule for ids of scheme sasl. */
export const isSaslName = (text: string): boolean => !text.includes('@') || /^[^/@]*(?:\/[^/@]*)?@[^/@]*$/.test(text);
