/** The codes with which Node.js reports a failed system call. */
// biome-ignore format: the list is only looked up
export type SystemCode =
  | 'E2BIG' | 'EACCES' | 'EADDRINUSE' | 'EADDRNOTAVAIL' | 'EAFNOSUPPORT' | 'EAGAIN' | 'EALREADY' | 'EBADF'
  | 'EBUSY' | 'ECANCELED' | 'ECHARSET' | 'ECONNABORTED' | 'ECONNREFUSED' | 'ECONNRESET' | 'EDESTADDRREQ'
  | 'EDQUOT' | 'EEXIST' | 'EFAULT' | 'EFBIG' | 'EFTYPE' | 'EHOSTDOWN' | 'EHOSTUNREACH' | 'EILSEQ' | 'EINTR'
  | 'EINVAL' | 'EIO' | 'EISCONN' | 'EISDIR' | 'ELOOP' | 'EMFILE' | 'EMLINK' | 'EMSGSIZE' | 'ENAMETOOLONG'
  | 'ENETDOWN' | 'ENETUNREACH' | 'ENFILE' | 'ENOBUFS' | 'ENODATA' | 'ENODEV' | 'ENOENT' | 'ENOMEM' | 'ENONET'
  | 'ENOPROTOOPT' | 'ENOSPC' | 'ENOSYS' | 'ENOTCONN' | 'ENOTDIR' | 'ENOTEMPTY' | 'ENOTSOCK' | 'ENOTSUP'
  | 'ENOTTY' | 'ENXIO' | 'EOF' | 'EOVERFLOW' | 'EPERM' | 'EPIPE' | 'EPROTO' | 'EPROTONOSUPPORT' | 'EPROTOTYPE'
  | 'ERANGE' | 'EREMOTEIO' | 'EROFS' | 'ESHUTDOWN' | 'ESOCKTNOSUPPORT' | 'ESPIPE' | 'ESRCH' | 'ESTALE'
  | 'ETIMEDOUT' | 'ETXTBSY' | 'EUNATCH' | 'EXDEV';

/** Whether a code is the operating system's, such as ENOSPC. */
export const isSystemCode = (code: unknown): code is SystemCode => typeof code === 'string' && /^E[A-Z\d]+$/.test(code);
