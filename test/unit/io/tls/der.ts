import forge from 'node-forge';

/* Short forms of node-forge's ASN.1 constructors, on Buffers instead of binary strings. */

const { asn1 } = forge;
const { Class, Type } = asn1;
type Value = forge.asn1.Asn1;

const primitive = (type: number, bytes: string) => asn1.create(Class.UNIVERSAL, type, false, bytes);

export const TRUE = primitive(Type.BOOLEAN, '\xff');
export const NULL = primitive(Type.NULL, '');
export const sequence = (...parts: Value[]) => asn1.create(Class.UNIVERSAL, Type.SEQUENCE, true, parts);
export const set = (...parts: Value[]) => asn1.create(Class.UNIVERSAL, Type.SET, true, parts);
export const explicit = (tag: number, value: Value) => asn1.create(Class.CONTEXT_SPECIFIC, tag, true, [value]);
export const implicit = (tag: number, bytes: Buffer) =>
  asn1.create(Class.CONTEXT_SPECIFIC, tag, false, bytes.toString('binary'));
export const oid = (id: string) => primitive(Type.OID, asn1.oidToDer(id).getBytes());
export const integer = (bytes: Buffer) => primitive(Type.INTEGER, bytes.toString('binary'));
export const octets = (bytes: Buffer) => primitive(Type.OCTETSTRING, bytes.toString('binary'));
export const bits = (bytes: Buffer, unused = 0) => primitive(Type.BITSTRING, String.fromCharCode(unused, ...bytes));
export const utf8 = (text: string) => primitive(Type.UTF8, Buffer.from(text).toString('binary'));
export const time = (date: Date) => primitive(Type.UTCTIME, asn1.dateToUtcTime(date));

export const encode = (value: Value) => Buffer.from(asn1.toDer(value).getBytes(), 'binary');
export const decode = (bytes: Buffer) => asn1.fromDer(bytes.toString('binary'));
