/** Whether a host name or address reaches only this machine. */
export const isLoopback = (host: string): boolean => /^(?:localhost|127\.[\d.]+|::1)$/.test(host);
