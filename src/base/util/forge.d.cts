/** The parts of node-forge that PKCS12 stores and SASL need. */
export const forge: Pick<typeof import('node-forge'), 'asn1' | 'cipher' | 'md' | 'rc2' | 'util'>;
