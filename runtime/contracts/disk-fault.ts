// Builds and classifies disk faults.
import { escapeText } from '../faults/escape.ts'
import { Fault } from '../faults/fault.ts'
import { describeThrown } from '../faults/thrown.ts'
import { invariant } from '../base/invariant.ts'
import { isCount } from '../base/predicates.ts'
import type { DiskErrorKind } from './disk.ts'
import type { FaultOutcome } from '../faults/fault.ts'

export interface DiskFaultOptions {
  /** Overrides the default text for the error kind. */
  readonly reason?: string
  readonly hint?: string
  /** More values behind the message. */
  readonly details?: Readonly<Record<string, unknown>>
  readonly cause?: unknown
  /** Default `known`. */
  readonly outcome?: FaultOutcome
}

export const diskReasons: Readonly<Record<DiskErrorKind, string>> = {
  missing: 'it does not exist',
  exists: 'it already exists',
  forbidden: 'permission denied',
  full: 'the disk is full or the quota is exceeded',
  'read-only': 'the file system is read-only',
  'not-a-file': 'it is not a regular file',
  other: 'the disk failed',
}

const hints: Readonly<Record<DiskErrorKind, string>> = {
  missing: 'Check the path.',
  exists: 'Move it away, or choose another path.',
  forbidden: 'Check its owner and permissions.',
  full: 'Free disk space, or raise the quota or the file size limit.',
  'read-only': 'Find out why the file system is read-only, then remount it read-write.',
  'not-a-file': 'Put a regular file in its place, or choose another path.',
  other: 'Check the error code in the details, and the system log for disk errors.',
}

/** Replaces the texts of the kind `full`. */
export const descriptorShortage = {
  reason: 'too many files are open',
  hint: 'Try again. If it lasts, raise the limit of open files (ulimit -n), or look for code that leaves files or sockets open.',
} as const

/** @param code of a system error */
export function lacksDescriptors(code: unknown): boolean {
  return code === 'EMFILE' || code === 'ENFILE'
}

/** @param attempted the verb of the message: `write` */
export function diskFault(
  attempted: string,
  path: string,
  trouble: DiskErrorKind,
  options: DiskFaultOptions = {},
): Fault {
  const { reason = diskReasons[trouble], hint = hints[trouble], details, outcome } = options
  return new Fault('disk-failed', `Cannot ${attempted} "${escapeText(path, 300)}": ${reason}`, {
    hint,
    details: { ...details, trouble, path },
    outcome,
    ...('cause' in options ? { cause: options.cause } : {}),
  })
}

/** The error kind of a `disk-failed` fault; otherwise undefined. */
export function diskErrorKindOf(error: unknown): DiskErrorKind | undefined {
  if (!Fault.is(error) || error.code !== 'disk-failed') return undefined
  const trouble = error.details?.['trouble']
  return isDiskErrorKind(trouble) ? trouble : undefined
}

/** Why an operation failed, without its verb and path. */
export function diskReasonOf(error: unknown): string {
  const kind = diskErrorKindOf(error) ?? 'other'
  return kind === 'other' ? describeThrown(error).message : diskReasons[kind]
}

/** @param pid the lock holder; undefined if several processes are racing for the lock */
export function folderLocked(folder: string, pid: number | undefined): Fault {
  const shown = escapeText(folder, 300)
  const holder =
    pid === undefined ? 'other processes are acquiring the lock' : `process ${pid} holds the lock`
  return new Fault('folder-locked', `Cannot lock "${shown}": ${holder}`, {
    hint:
      pid === undefined
        ? 'Try again, and start one process only.'
        : `Stop process ${pid}, or choose another folder; if it is not a Troupe process, remove the file "lock".`,
    details: pid === undefined ? { folder } : { folder, pid },
  })
}

function isDiskErrorKind(value: unknown): value is DiskErrorKind {
  return typeof value === 'string' && Object.hasOwn(diskReasons, value)
}

/** Node.js treats a negative offset as the current position. */
export function checkOffset(offset: number): void {
  invariant(isCount(offset), 'An offset or length of a file must be a non-negative integer')
}
