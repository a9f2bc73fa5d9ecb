// Faults for opening and writing the log.
import { Fault } from '../../../runtime/faults/fault.ts'
import { journalWaitingBytesMax } from './layout.ts'
import { descriptorShortage, lacksDescriptors } from '../../../runtime/contracts/disk-fault.ts'
import type { LogIdentity } from './segment-header.ts'

export function newer(file: string, version: number, known: number): Fault {
  return new Fault(
    'journal-newer',
    `Cannot open the journal: "${file}" has format version ${version}, this program reads up to ${known}`,
    {
      hint: 'Start the version of the program that wrote it, or a newer one.',
      details: { file, version, known },
    },
  )
}

/** @param found the actual owner, if known */
export function foreign(file: string, own: LogIdentity, found: Partial<LogIdentity>): Fault {
  const whose =
    found.cluster === undefined ? 'another node' : `node "${found.node}" of cluster "${found.cluster}"`
  return new Fault(
    'journal-foreign',
    `Cannot open the journal as node "${own.node}" of cluster "${own.cluster}": "${file}" belongs to ${whose}`,
    {
      hint: 'Give this node a folder of its own, or start it under the name that the journal has.',
      details: { file, ...found },
    },
  )
}

/** @param how what is wrong with it */
export function damaged(file: string, how: string, hint?: string): Fault {
  return new Fault('journal-damaged', `Cannot open the journal: "${file}" ${how}`, {
    hint: hint ?? 'Restore the file from a backup, or move the folder away and start with an empty one.',
    details: { file },
  })
}

export function busy(attempt: string, waitingBytes: number): Fault {
  return new Fault(
    'journal-busy',
    `Cannot ${attempt}: ${waitingBytes} of ${journalWaitingBytesMax} bytes wait for the disk`,
    {
      hint: 'Retry when earlier records are durable, and await each `persist`.',
      details: { waitingBytes },
    },
  )
}

export function full(file: string, cause: unknown): Fault {
  const { reason, hint } =
    Fault.is(cause) && lacksDescriptors(cause.details?.['code'])
      ? descriptorShortage
      : { reason: 'the disk is full', hint: 'Make room on the disk, or compact the journal, and try again.' }
  return new Fault('journal-full', `Cannot append to "${file}": ${reason}, nothing was stored`, {
    hint,
    details: { file },
    cause,
  })
}

/** For in-flight records that were discarded; the log continues in a new segment. */
export function writeDiscarded(file: string, cause: unknown): Fault {
  return new Fault('journal-failed', `Cannot append to "${file}": the disk failed, nothing was stored`, {
    hint: 'Check the disk and retry.',
    details: { file },
    cause,
  })
}

/** For in-flight records when no new segment could be created. They may reappear after reopening. */
export function failed(file: string, cause: unknown): Fault {
  return new Fault('journal-failed', `Cannot append to "${file}": the write or sync failed`, {
    hint: 'Check the disk, and recover the actor to find out what was stored.',
    details: { file },
    cause,
    outcome: 'unknown',
  })
}

/** For appends after the log has failed permanently. */
export function failedBefore(file: string, cause: unknown): Fault {
  return new Fault(
    'journal-failed',
    `Cannot append: the journal failed at "${file}" and could not create a new segment`,
    { hint: 'Check the disk, then restart the node.', details: { file }, cause },
  )
}
