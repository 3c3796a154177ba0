/** Whether a host is an IPv4 or IPv6 address, which needs no lookup. */
export const isIpAddress = (host: string): boolean => /^\d+\.\d+\.\d+\.\d+$|:/.test(host);
