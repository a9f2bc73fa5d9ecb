// The Loro document of one node. Each node has its own, so an edit costs the same in a graph of any size.
// Every edit advances its writer's counter, and a deletion records the counters that it has seen. The node exists
// while any counter is unrecorded, so an edit wins over a concurrent deletion.
//
// Loro stores the history, but its own merge blends the characters of concurrent edits. So each write records the whole
// intended state, and a history with several heads is read by a three-way merge. That depends only on the history,
// so devices agree without exchanging the result.
import { hash, randomBytes } from 'node:crypto'
import { LoroDoc, VersionVector } from 'loro-crdt'
import { editFile } from '../files/node-file.ts'
import { wordsOf } from '../merge/edits.ts'
import { mergeStates } from './conflicts.ts'
import { mergeNodes } from './merge-nodes.ts'
import { changedFields, copyState, emptyState, isEdgeField, isEdgeRecord, rivalsOf } from './node-state.ts'
import { decodeState, encodeState, firstIdOf, formField } from './stored-state.ts'
import type { OpId } from 'loro-crdt'
import type { EdgeChanges, NodeState } from './node-state.ts'

const diffTimeoutMs = 250
/**
 * The commit message of a write. Heads without one keep Loro's merge, which their authors saw, unless it makes up a word.
 */

export const randomWriter = (): bigint => randomBytes(8).readBigUInt64BE() >> 1n
const writerFor = (edit: string): bigint => hash('sha256', edit, 'buffer').readBigUInt64BE() >> 1n

export class NodeDocument {
  /** False while an update waits for an earlier one from another device. */
  readonly isComplete: boolean
  readonly #document = new LoroDoc()
  readonly #text = this.#document.getText('t')
  readonly #fields = this.#document.getMap('f')
  readonly #liveness = this.#document.getMap('l')

  readonly #name: string

  constructor(updates: Uint8Array[], name: string = '') {
    this.#name = name
    this.isComplete = updates.length === 0 || !this.#document.importBatch(updates).pending?.size
  }

  /** Whether it has a write of format 3. A write of format 2 cannot follow that. */
  get isFormat3(): boolean {
    return this.#fields.get(formField) !== undefined
  }

  /** The number of operations in its history. */
  get size(): number {
    return this.#document.opCount()
  }

  read(): NodeState {
    if (this.#document.opCount() === 0) return emptyState(firstIdOf(this.#name))
    const heads = this.#document.oplogFrontiers()
    const exists = this.#undeletedEdits().length > 0
    if (heads.length === 1) return { ...decodeState(this.#stored()), exists }
    try {
      return { ...copyState(this.#merged(heads, new Map())), exists }
    } finally {
      this.#document.checkoutToLatest()
    }
  }

  /** Changes the document to `node` and returns the delta. */
  write(node: NodeState, writer: bigint): Uint8Array {
    const state = encodeState(node, this.#name)
    const document = this.#document
    const from = document.oplogVersion()
    const before = this.#stored()
    const isNew = document.opCount() === 0
    if (isNew && state.text !== '') {
      // Devices that import the same file produce the same operation, so its text is not doubled.
      const form = node.file && state.fields.get(formField)
      document.setPeerId(writerFor(`${form ?? 'new'} ${state.text}`))
      if (form !== undefined) this.#fields.set(formField, form)
      this.#text.insert(0, state.text)
      document.commit()
    }
    document.setPeerId(writer)
    if (!isNew && before.text !== state.text) this.#setText(state.text)
    for (const key of changedFields(before, state)) this.#setField(key, state.fields.get(key))
    return this.#commit(from, state.exists)
  }

  /** Changes only edges of an existing node. Returns undefined, without a change, if that needs a merge or a conversion. */
  writeEdges(edges: EdgeChanges, writer: bigint): Uint8Array | undefined {
    if (!this.#isSettled) return undefined
    const from = this.#document.oplogVersion()
    this.#document.setPeerId(writer)
    for (const [field, properties] of edges) this.#setField(field, properties)
    return this.#commit(from, true)
  }

  /** Imports a delta into an existing node. Returns the changed edges, or undefined if anything else may have changed. */
  importEdges(delta: Uint8Array): EdgeChanges | undefined {
    if (!this.#isSettled) return undefined
    const { success, pending } = this.#document.import(delta)
    if (pending?.size || !this.#isSettled) return undefined
    const operations = [...success]
      .flatMap(([peer, { start, end }]) =>
        this.#document.exportJsonInIdSpan({ peer, counter: start, length: end - start }),
      )
      .flatMap(({ ops }) => ops)
    const edges = new Map<string, string | undefined>()
    for (const { container, content } of operations) {
      const key = 'key' in content ? content.key : ''
      if (container === this.#fields.id && (isEdgeField(key) || isEdgeRecord(key)))
        edges.set(key, this.#fields.get(key) as string | undefined)
      else if (container !== this.#liveness.id || typeof this.#liveness.get(key) !== 'number')
        return undefined
    }
    return edges
  }

  snapshot(): Uint8Array {
    return this.#document.export({ mode: 'snapshot' })
  }

  [Symbol.dispose](): void {
    for (const handle of [this.#text, this.#fields, this.#liveness, this.#document]) handle.free()
  }

  /** Whether the stored fields are the node's state. */
  get #isSettled(): boolean {
    return this.isComplete && this.isFormat3 && this.#document.oplogFrontiers().length === 1
  }

  #setField(key: string, value: string | undefined): void {
    if (value === undefined) this.#fields.delete(key)
    else this.#fields.set(key, value)
  }

  #commit(from: VersionVector, exists: boolean): Uint8Array {
    const document = this.#document
    if (exists) this.#liveness.set(document.peerId.toString(36), document.opCount() + 1)
    else for (const edit of this.#undeletedEdits()) this.#liveness.set(edit, true)
    document.commit({ message: '3' })
    const delta = document.export({ mode: 'update', from })
    from.free()
    return delta
  }

  #stored(): NodeState {
    const fields = new Map(Object.entries(this.#fields.toJSON() as Record<string, string>))
    return { id: firstIdOf(this.#name), exists: true, text: this.#text.toString(), fields }
  }

  /** Merges the last head into the others, against the state at their common ancestors. */
  #merged(unordered: OpId[], known: Map<string, NodeState>): NodeState {
    if (unordered.length === 0) return emptyState(firstIdOf(this.#name))
    const formatOf = (head: OpId): string | undefined => this.#document.getChangeAt(head).message
    const heads = unordered.toSorted((a, b) => (a.peer < b.peer ? -1 : 1))
    const key = heads.map(({ peer, counter }) => `${counter}@${peer}`).join()
    let state = known.get(key)
    if (state !== undefined) return state
    const last = heads.length > 1 ? (heads.findLast(formatOf) ?? this.#blendedHead(heads)) : undefined
    if (last === undefined) {
      this.#document.checkout(heads)
      state = decodeState(this.#stored())
    } else {
      const others = heads.filter((head) => head !== last)
      const base = this.#merged(this.#commonAncestors(others, [last]), known)
      const sides = [base, this.#merged(others, known), this.#merged([last], known)] as const
      state = mergeNodes(...sides)
      // The authors of format 2 saw overlapping front matter merged by its fields.
      if (rivalsOf(state).length > 0 && !heads.some((head) => formatOf(head) === '3'))
        state = editFile(mergeStates(...sides))
    }
    known.set(key, state)
    return state
  }

  /** The last head, if Loro's merge of the heads has a word that none of them has. */
  #blendedHead(heads: OpId[]): OpId | undefined {
    const textAt = (frontiers: OpId[]): string => {
      this.#document.checkout(frontiers)
      return this.#text.toString()
    }
    const typed = wordsOf(heads.map((head) => textAt([head])).join(' '))
    return wordsOf(textAt(heads)).isSubsetOf(typed) ? undefined : heads.at(-1)
  }

  #commonAncestors(a: OpId[], b: OpId[]): OpId[] {
    const [first, second] = [this.#document.frontiersToVV(a), this.#document.frontiersToVV(b)]
    const counters = [...first.toJSON()].map(
      ([peer, end]) => [peer, Math.min(end, second.get(peer) ?? 0)] as const,
    )
    const common = new VersionVector(new Map(counters.filter(([, end]) => end > 0)))
    const heads = this.#document.vvToFrontiers(common)
    for (const vector of [first, second, common]) vector.free()
    return heads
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
