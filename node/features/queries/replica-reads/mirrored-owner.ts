// What a mirror has learned from its checks of one owner: its grant, and which records of its copy may be uncommitted.
import { numberingSpan } from '../../../../runtime/contracts/journal.ts'
import type { Journal } from '../../../../runtime/contracts/journal.ts'
import type { CopyAnswer, CopyGrant, CopyRequest, RecordName } from './copy-grants.ts'

/** A record that the owner has named as uncommitted. */
export interface Unconfirmed {
  /** Undefined stands for any number of records of any entities. */
  readonly path: string | undefined
  /** If this node has the record, its position is not below this. */
  from: number
  /** Whether a read has given up waiting for it. */
  isOverdue: boolean
}

interface CheckedType {
  /** The local tip before the last check. A record that its answer did not name is committed, or came later. */
  readonly tip: number
  readonly records: ReadonlyMap<string, Unconfirmed>
}

const noGrant: CopyGrant = { id: '', signatures: [] }
const anyRecords = ''

export class MirroredOwner {
  /** When the last check began. */
  askedMs: number | undefined = undefined
  #grant = noGrant
  readonly #journal: Journal
  readonly #types = new Map<string, CheckedType>()

  constructor(journal: Journal) {
    this.#journal = journal
  }

  signatureOf(type: string): string | undefined {
    return this.#grant.signatures.find(([name]) => name === type)?.[1]
  }

  /** Undefined until a check has asked about the type. */
  unconfirmedOf(type: string): ReadonlyMap<string, Unconfirmed> | undefined {
    return this.#types.get(type)?.records
  }

  /**
   * Call right before a check is sent. Checks must not overlap.
   * @returns `take` returns whether the grant has changed
   */
  ask(types: readonly string[]): { readonly request: CopyRequest; take(answer: CopyAnswer): boolean } {
    const { tip } = this.#journal
    return {
      request: { grantId: this.#grant.id, types },
      take: ({ grant, uncommitted }) => {
        for (const [index, type] of types.entries())
          this.#types.set(type, this.#checked(type, tip, uncommitted[index] ?? null))
        this.#grant = grant ?? this.#grant
        return grant !== null
      },
    }
  }

  #checked(type: string, tip: number, names: readonly RecordName[] | null): CheckedType {
    const previous = this.#types.get(type)
    const records = new Map<string, Unconfirmed>()
    if (names === null) {
      const any = previous?.records.get(anyRecords) ?? { path: undefined, from: 0, isOverdue: false }
      return { tip: 0, records: records.set(anyRecords, any) }
    }
    for (const [path, seq] of names) {
      const key = `${path} ${seq}`
      // The owner appended a record that it names for the first time after it had answered the previous check.
      const record = previous?.records.get(key) ?? { path, from: previous?.tip ?? 0, isOverdue: false }
      const recent = this.#journal.recent?.(type, record.from)
      const stored = recent?.find((one) => one.id === path && one.seq % numberingSpan === seq)
      if (recent !== undefined) record.from = stored?.position ?? this.#journal.tip
      records.set(key, record)
    }
    return { tip, records }
  }
}
