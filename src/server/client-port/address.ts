/** The address without the port. An IPv4 address mapped into IPv6 is shown as IPv4. */
export function addressOf(remote: string): string {
  return remote.slice(0, remote.lastIndexOf(':')).replace(/^::ffff:(?=\d+\.)/, '');
}

/** Address and port, with brackets around an IPv6 address. */
export function shownAddress(remote: string): string {
  const address = addressOf(remote);
  const port = remote.slice(remote.lastIndexOf(':'));
  return address.includes(':') ? `[${address}]${port}` : `${address}${port}`;
}
