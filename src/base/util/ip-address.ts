import { isIP } from 'node:net';

/** Whether a host is an IPv4 or IPv6 address, which needs no lookup. */
export const isIpAddress = (host: string): boolean => isIP(host) !== 0;

/** Whether a host name or address reaches only this machine. */
export const isLoopback = (host: string): boolean => /^(?:localhost|127\.[\d.]+|::1)$/i.test(host);
