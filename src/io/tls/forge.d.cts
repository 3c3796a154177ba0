/** Loads the parts of node-forge that PKCS12 stores need. */
export function forge(): Pick<typeof import('node-forge'), 'asn1' | 'cipher' | 'rc2' | 'util'>;
