// Faults for rejected appends and claims.
import { Fault } from '../../runtime/faults/fault.ts'
import { recordBytesMax, recordTagsMax } from '../../runtime/contracts/journal.ts'
import type { Append } from '../../runtime/contracts/journal.ts'

type Wanted = Pick<Append, 'id' | 'epoch' | 'seq' | 'kind'>

/** @param owner the current owner's epoch, if any */
export function fenced(append: Wanted, owner: number | undefined): Fault {
  const whose = owner === undefined ? 'its records have no owner' : `its records belong to epoch ${owner}`
  return new Fault(
    'journal-fenced',
    `Cannot append ${describeRecord(append)} with epoch ${append.epoch}: ${whose}`,
    {
      hint: 'Let this incarnation stop: the actor continues where it was last recovered.',
      details: { id: append.id, epoch: append.epoch, ...(owner === undefined ? {} : { owner }) },
    },
  )
}

export function conflicting(append: Wanted, lastSeq: number): Fault {
  return new Fault(
    'journal-conflict',
    `Cannot append ${describeRecord(append)}: the last sequence number is ${lastSeq}`,
    {
      hint: 'Recover the actor: an earlier append failed, or another writer has appended.',
      details: { id: append.id, seq: append.seq, lastSeq },
    },
  )
}

/** A claim with an epoch that is not higher than the last one. */
export function claimFenced(id: string, epoch: number, last: number): Fault {
  return new Fault(
    'journal-fenced',
    `Cannot recover "${id}" with epoch ${epoch}: epoch ${last} has claimed it`,
    {
      hint: 'Claim with a higher epoch, or leave the actor to its current owner.',
      details: { id, epoch, last },
    },
  )
}

/** Returns a fault if the record exceeds the size or tag limit. */
export function tooLarge(append: Append): Fault | undefined {
  const bytes = append.body.byteLength
  const tags = append.tags.length
  if (bytes <= recordBytesMax && tags <= recordTagsMax) return undefined
  const how =
    bytes > recordBytesMax
      ? `it has ${bytes} bytes, ${recordBytesMax} are allowed`
      : `it has ${tags} tags, ${recordTagsMax} are allowed`
  return new Fault('record-too-large', `Cannot append ${describeRecord(append)}: ${how}`, {
    hint: 'Persist less at once, reduce the state, or store large data externally.',
    details: { id: append.id, seq: append.seq, bytes, tags },
  })
}

/** @param attempt what was attempted: `recover "bank/ada"` */
export function closed(attempt: string): Fault {
  return new Fault('journal-closed', `Cannot ${attempt}: the journal is closed`, {
    hint: 'Stop actors before closing their journal, and restart the node to continue.',
  })
}

export function describeRecord({ id, seq, kind }: Pick<Append, 'id' | 'seq' | 'kind'>): string {
  return `${kind === 'snapshot' ? 'the snapshot at' : 'record'} ${seq} of "${id}"`
}
