// Maps system error codes to disk faults.
import { constants } from 'node:os'
import {
  descriptorShortage,
  diskFault,
  diskReasons,
  lacksDescriptors,
} from '../../runtime/contracts/disk-fault.ts'
import type { DiskErrorKind } from '../../runtime/contracts/disk.ts'
import type { Fault, FaultOutcome } from '../../runtime/faults/fault.ts'

/** Unlisted codes map to `other`. */
const errorKinds: ReadonlyMap<string, DiskErrorKind> = new Map([
  ['ENOENT', 'missing'],
  ['EEXIST', 'exists'],
  ['EACCES', 'forbidden'],
  ['EPERM', 'forbidden'],
  ['ENOSPC', 'full'],
  ['EDQUOT', 'full'],
  ['EFBIG', 'full'],
  // Like a full disk, a lack of descriptors damages nothing and ends by itself.
  ['EMFILE', 'full'],
  ['ENFILE', 'full'],
  ['EROFS', 'read-only'],
  ['EISDIR', 'not-a-file'],
  // A symbolic link that is not followed, and a socket, which cannot be opened.
  ['ELOOP', 'not-a-file'],
  ['ENXIO', 'not-a-file'],
])

/** Wraps a system call error. @param attempted the operation for the message, such as `write` */
export function systemDiskFault(
  attempted: string,
  path: string,
  error: unknown,
  outcome: FaultOutcome = 'known',
): Fault {
  const code = codeOf(error) ?? 'unknown'
  const trouble = errorKinds.get(code) ?? 'other'
  return diskFault(attempted, path, trouble, {
    reason: systemReasonOf(error),
    ...(lacksDescriptors(code) && descriptorShortage),
    details: { code },
    cause: error,
    outcome,
  })
}

/** Why a system call failed, without its verb and path. */
export function systemReasonOf(error: unknown): string {
  const code = codeOf(error) ?? 'unknown'
  if (lacksDescriptors(code)) return descriptorShortage.reason
  const kind = errorKinds.get(code)
  return kind === undefined ? `system error ${code}` : diskReasons[kind]
}

/** The code of a system error: `ENOENT`. */
export function codeOf(error: unknown): string | undefined {
  const { code, errno } = Object(error) as { readonly code?: unknown; readonly errno?: unknown }
  // Node.js has no code for an exceeded quota.
  if (errno === -constants.errno.EDQUOT) return 'EDQUOT'
  return typeof code === 'string' ? code : undefined
}
