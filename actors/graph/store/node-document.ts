// The Loro document of one node. Each node has its own, so an edit costs the same in a graph of any size.
// Every edit advances its writer's counter, and a deletion records the counters that it has seen. The node exists
// while any counter is unrecorded, so an edit wins over a concurrent deletion.
import { hash, randomBytes } from 'node:crypto'
import { LoroDoc } from 'loro-crdt'
import { changedFields } from './node-state.ts'
import type { NodeState } from './node-state.ts'

const diffTimeoutMs = 250

export const randomWriter = (): bigint => randomBytes(8).readBigUInt64BE() >> 1n
const writerFor = (edit: string): bigint => hash('sha256', edit, 'buffer').readBigUInt64BE() >> 1n

export class NodeDocument {
  /** False while an update waits for an earlier one from another device. */
  readonly isComplete: boolean
  readonly #document = new LoroDoc()
  readonly #text = this.#document.getText('t')
  readonly #fields = this.#document.getMap('f')
  readonly #liveness = this.#document.getMap('l')

  constructor(updates: Uint8Array[]) {
    this.isComplete = updates.length === 0 || !this.#document.importBatch(updates).pending?.size
  }

  read(): NodeState {
    if (this.#document.opCount() === 0) return { exists: false, text: '', fields: new Map() }
    const fields = new Map(Object.entries(this.#fields.toJSON() as Record<string, string>))
    return { exists: this.#undeletedEdits().length > 0, text: this.#text.toString(), fields }
  }

  /** Merges `branches`, changes the document to `state` and returns the delta. */
  write(state: NodeState, writer: bigint, branches: Uint8Array[] = []): Uint8Array {
    const document = this.#document
    const from = document.oplogVersion()
    if (branches.length > 0) document.importBatch(branches)
    const before = this.read()
    const isNew = document.opCount() === 0
    if (isNew && state.text !== '') {
      // Devices that import the same file produce the same operation, so its text is not doubled.
      document.setPeerId(writerFor(`new ${state.text}`))
      this.#text.insert(0, state.text)
      document.commit()
    }
    document.setPeerId(writer)
    if (!isNew && before.text !== state.text) this.#setText(state.text)
    for (const key of changedFields(before, state)) {
      const value = state.fields.get(key)
      if (value === undefined) this.#fields.delete(key)
      else this.#fields.set(key, value)
    }
    if (state.exists) this.#liveness.set(writer.toString(36), document.opCount() + 1)
    else for (const edit of this.#undeletedEdits()) this.#liveness.set(edit, true)
    const delta = document.export({ mode: 'update', from })
    from.free()
    return delta
  }

  /** Edits the text as a separate writer. The same edit gives the same operations, so a retry does not apply it twice. */
  branch(text: string): Uint8Array {
    const document = this.#document
    const from = document.oplogVersion()
    const frontiers = document.frontiers()
    using trial = new NodeDocument([this.snapshot()])
    trial.#setText(text)
    trial.#document.commit()
    const edits = trial.#document.diff(frontiers, trial.#document.frontiers(), false)
    document.setPeerId(writerFor(JSON.stringify([frontiers, edits])))
    document.applyDiff(edits)
    return document.export({ mode: 'update', from })
  }

  snapshot(): Uint8Array {
    return this.#document.export({ mode: 'snapshot' })
  }

  [Symbol.dispose](): void {
    for (const handle of [this.#text, this.#fields, this.#liveness, this.#document]) handle.free()
  }

  #undeletedEdits(): string[] {
    const liveness = this.#liveness.toJSON() as Record<string, number | true>
    const edits = Object.entries(liveness).flatMap(([writer, count]) =>
      count === true ? [] : `${writer}:${count}`,
    )
    return edits.filter((edit) => !(edit in liveness))
  }

  #setText(text: string): void {
    try {
      this.#text.update(text, { timeoutMs: diffTimeoutMs })
    } catch {
      // The texts differ too much for a character diff.
      this.#text.splice(0, this.#text.length, text)
    }
  }
}

/** Merges texts that were each edited from `base`. */
export function mergeTexts(base: string, edited: readonly string[]): string {
  using document = new NodeDocument([])
  const origin = document.write({ exists: true, text: base, fields: new Map() }, randomWriter())
  const branches = edited.map((text) => {
    using copy = new NodeDocument([origin])
    return copy.branch(text)
  })
  using merged = new NodeDocument([origin, ...branches])
  return merged.read().text
}
