/** The scope of the keys of `clientSecret`. It differs from that of every fleet, so such a key opens no other port. */
export const CLIENT_SCOPE = 'client';
