// Applies operations to copies of nodes and produces their CRDT deltas. It stores nothing.
import { hash } from 'node:crypto'
import { Fault } from 'troupe'
import { nodeUnknown } from '../validation.ts'
import { NodeDocument, mergeTexts } from './node-document.ts'
import { changedFields, clearFields, contentOf, differences, getField, setField } from './node-state.ts'
import type { Operation, PutOperation } from '../model.ts'
import type { GraphIndex, NodeUpdate } from './graph-index.ts'
import type { NodeState } from './node-state.ts'

interface Draft {
  readonly document: NodeDocument
  readonly before: NodeState
  readonly state: NodeState
  /** Text edits that were made against earlier versions. */
  readonly branches: Uint8Array[]
}

export class Transaction {
  readonly #index: GraphIndex
  readonly #drafts = new Map<string, Draft>()

  constructor(index: GraphIndex) {
    this.#index = index
  }

  /** The node's mutable state in this transaction. */
  state(id: string): NodeState {
    return this.#draft(id).state
  }

  apply(operation: Operation): void {
    if (operation.op === 'put') return this.#put(operation)
    if (operation.op === 'delete') {
      this.#require(operation.id)
      this.state(operation.id).exists = false
      return
    }
    const { op, from, type, to, properties = {} } = operation
    this.#require(from)
    if (op === 'link') this.#require(to)
    setField(this.state(from), `edge:${type}\t${to}`, op === 'link' ? properties : null)
  }

  /** Reverts what one version did to a node, and keeps what was changed since. */
  undo(id: string, version: number): void {
    const before = this.#index.stateAt(id, version - 1)
    const after = this.#index.stateAt(id, version)
    const state = this.state(id)
    if (!before.exists) {
      if (differences(after, state).length === 0) state.exists = false
      return
    }
    if (!after.exists) state.exists = true
    for (const key of changedFields(before, after))
      if (state.fields.get(key) === after.fields.get(key)) setField(state, key, getField(before, key))
    if (before.text === after.text) return
    // The marker keeps a repeated undo from inserting the deleted text twice.
    const identity = JSON.stringify([
      this.#index.history(id, { limit: 1 }, version)[0]?.atMs,
      before.text,
      after.text,
    ])
    const marker = `undone:${hash('sha256', identity).slice(0, 16)}`
    if (!state.fields.has(marker)) state.text = mergeTexts(after.text, [before.text, state.text])
    setField(state, marker, true)
  }

  hasChanged(id: string): boolean {
    const { before, state } = this.#draft(id)
    return before.exists !== state.exists || (state.exists && differences(before, state).length > 0)
  }

  finish(writer: bigint): NodeUpdate[] {
    return [...this.#drafts].flatMap(([id, { document, state, branches }]) => {
      if (!this.hasChanged(id)) return []
      return { id, state, delta: document.write(state, writer, branches) }
    })
  }

  [Symbol.dispose](): void {
    for (const { document } of this.#drafts.values()) document[Symbol.dispose]()
  }

  #put(put: PutOperation): void {
    const { id, text, base, ifVersion } = put
    if (ifVersion !== undefined) this.#checkVersion(id, ifVersion)
    const state = this.state(id)
    if (!state.exists && base === undefined) Object.assign(state, { text: '', fields: new Map() })
    state.exists = true
    const current = contentOf(id, state)
    for (const key of ['type', 'title'] as const)
      if (put[key] !== undefined && put[key] !== current[key]) setField(state, key, put[key])
    if (text !== undefined && text !== state.text) {
      if (base === undefined || base === this.#index.get(id)?.version) state.text = text
      else this.#mergeText(id, base, text)
    }
    if (put.tags !== undefined) clearFields(state, 'tag:')
    for (const tag of [...(put.tags ?? []), ...(put.addTags ?? [])]) setField(state, `tag:${tag}`, true)
    for (const tag of put.removeTags ?? []) setField(state, `tag:${tag}`, null)
    for (const [name, value] of Object.entries(put.properties ?? {}))
      setField(state, `property:${name}`, value)
    for (const [name, file] of Object.entries(put.attachments ?? {})) setField(state, `file:${name}`, file)
  }

  #mergeText(id: string, base: number, text: string): void {
    const { state, branches } = this.#draft(id)
    using branch = new NodeDocument(this.#index.updates(id, base))
    if (branch.read().text === text) return
    branches.push(branch.branch(text))
    using merged = new NodeDocument([...this.#index.updates(id), ...branches])
    state.text = merged.read().text
  }

  #checkVersion(id: string, expected: number): void {
    const actual = this.#index.get(id)?.version ?? 0
    if (actual === expected) return
    const problem = expected === 0 ? 'already exists' : `has version ${actual}, not ${expected}`
    throw new Fault('version-conflict', `The node "${id}" ${problem}`, {
      hint: 'Read the node and retry, or use another ID.',
    })
  }

  #require(id: string): void {
    if (!(this.#drafts.get(id)?.state.exists ?? this.#index.typeOf(id) !== undefined)) throw nodeUnknown(id)
  }

  #draft(id: string): Draft {
    const known = this.#drafts.get(id)
    if (known !== undefined) return known
    const document = new NodeDocument(this.#index.updates(id))
    const before = document.read()
    const draft = { document, before, state: { ...before, fields: new Map(before.fields) }, branches: [] }
    this.#drafts.set(id, draft)
    return draft
  }
}
