// Applies operations to copies of nodes and produces their CRDT deltas. It stores nothing.
import { hash } from 'node:crypto'
import { Fault } from 'troupe'
import { deriveFields, editFile, fileHash, place } from '../files/node-file.ts'
import { nodeUnknown } from '../validation.ts'
import { mergeContents, mergeNodes } from './merge-nodes.ts'
import { NodeDocument } from './node-document.ts'
import {
  applyPut,
  changedFields,
  copyState,
  decideField,
  differences,
  emptyState,
  getField,
  modifiedField,
  relinkedField,
  replaceContent,
  setField,
} from './node-state.ts'
import { recordStamps } from './stamps.ts'
import type { DocumentRow } from './document-index.ts'
import type { EdgeOperation, Operation, PutOperation } from '../model.ts'
import type { GraphIndex, NodeUpdate } from './graph-index.ts'
import type { NodeState } from './node-state.ts'

interface Draft {
  readonly document: NodeDocument
  readonly before: NodeState
  readonly state: NodeState
}

const timeOf = ({ fields }: NodeState): number => Number(fields.get(modifiedField) ?? 0)

export class Transaction {
  readonly #index: GraphIndex
  readonly #drafts = new Map<string, Draft>()
  /** Changed edges of the documents that have no draft. A draft would read all of a node's edges. */
  readonly #edges = new Map<string, { row: DocumentRow; changes: Map<string, string | undefined> }>()
  /** The documents of both maps, in the order of their first use. */
  readonly #touched = new Set<string>()
  /** The documents of the IDs that this transaction has looked up or assigned. Undefined for an ID that it has vacated. */
  readonly #named = new Map<string, string | undefined>()
  readonly #stamps: readonly string[] | undefined

  constructor(index: GraphIndex, stamps?: readonly string[]) {
    this.#stamps = stamps
    this.#index = index
  }

  /** The node's mutable state in this transaction. */
  state(id: string): NodeState {
    return this.document(this.documentOf(id))
  }

  /** @internal */
  document(name: string): NodeState {
    return this.#draft(name).state
  }

  /** @internal */
  documentOf(id: string): string {
    if (!this.#named.has(id)) this.#named.set(id, this.#index.documents.named(id)?.name)
    return this.#named.get(id) ?? this.create(id)
  }

  /** Returns an unused document. Devices that give the same ID and seed get the same one. @internal */
  create(id: string, seed?: string): string {
    const first = seed === undefined ? id : `${id}\t${seed}`
    const isUsed = (name: string): boolean =>
      this.#drafts.has(name) || this.#index.documents.get(name) !== undefined
    let name = first
    for (let count = 1; isUsed(name); count++) name = `${first}\t${count}`
    this.#draft(name)
    this.#named.set(id, name)
    return name
  }

  apply(operation: Operation): void {
    if (operation.op === 'put') return this.#put(operation)
    if (operation.op === 'delete') {
      this.#require(operation.id)
      this.state(operation.id).exists = false
      return
    }
    this.changeEdge(operation)
  }

  /** @internal */
  changeEdge({ op, from, type, to, properties = {} }: EdgeOperation): void {
    const [name, field] = [this.documentOf(from), `edge:${type}\t${to}`]
    if (!this.#edges.has(name)) this.#require(from)
    if (op === 'link') this.#require(to)
    const changes = this.#edgeChanges(name)
    if (changes === undefined)
      return decideField(this.document(name), field, op === 'link' ? properties : null)
    const after = op === 'link' ? JSON.stringify(properties) : undefined
    if (after === this.#index.edgeJson(from, type, to)) changes.delete(field)
    else changes.set(field, after)
  }

  /** The JSON of an edge's properties in this transaction. @internal */
  edgeJson(from: string, type: string, to: string): string | undefined {
    const [name, field] = [this.documentOf(from), `edge:${type}\t${to}`]
    const changes = this.#edges.get(name)?.changes
    if (this.#drafts.has(name)) return this.document(name).fields.get(field)
    return changes?.has(field) ? changes.get(field) : this.#index.edgeJson(from, type, to)
  }

  /** A deleted node gets no record, because a change of its edges would restore it. @internal */
  setEdgeRecord(from: string, field: string, json: string): void {
    const name = this.documentOf(from)
    if (!this.#edges.has(name) && this.#index.typeOf(from) === undefined) return
    const fields = this.#edgeChanges(name) ?? this.document(name).fields
    fields.set(field, json)
  }

  /** Gives a node a new ID, with its history and edges. */
  move(from: string, to: string): void {
    this.moveDocument(this.documentOf(from), to)
  }

  /** Returns the document. @internal */
  moveDocument(name: string, to: string, path?: string): string {
    const state = this.document(name)
    const from = this.#index.documents.get(name)?.id ?? state.id
    if (from !== to) {
      this.#retargetEdges(from, to)
      if (this.documentOf(from) === name) this.#named.set(from, undefined)
    }
    place(state, to, path)
    this.#named.set(to, name)
    return name
  }

  /** Reverts what one version did to a document, and keeps what was changed since. */
  undo(name: string, version: number): void {
    let before = this.#index.documents.state(name, version - 1)
    const after = this.#index.documents.state(name, version)
    // The earlier spelling of a link may mean another note by now, so links follow the names instead of being reverted.
    if (
      before.exists &&
      Number(after.fields.get(relinkedField)) > Number(before.fields.get(relinkedField) ?? 0)
    ) {
      if (before.id === after.id) return
      before = place(copyState(after), before.id, before.file?.file)
    }
    const state = this.document(name)
    if (!before.exists) {
      if (differences(after, state).length === 0) state.exists = false
      return
    }
    if (!after.exists) state.exists = true
    const identity = [
      this.#index.documents.history(name, { limit: 1 }, version)[0]?.atMs,
      before.text,
      after.text,
    ]
    mergeOnce(state, markerOf('undone', identity), mergeNodes(after, state, before))
  }

  /** Whether the node exists after the changes so far. @internal */
  exists(id: string): boolean {
    const name = this.#named.has(id) ? this.#named.get(id) : this.#index.documents.named(id)?.name
    if (name === undefined) return false
    return this.#drafts.get(name)?.state.exists ?? this.#index.typeOf(id) !== undefined
  }

  /** The documents that have been read so far, before and after the changes, each with its ID in the index. @internal */
  drafts(): { readonly id: string | undefined; readonly before: NodeState; readonly state: NodeState }[] {
    return Array.from(this.#drafts, ([name, { before, state }]) => ({
      id: this.#index.documents.get(name)?.id,
      before,
      state,
    }))
  }

  hasChanged(id: string): boolean {
    return isChanged(this.#draft(this.documentOf(id)))
  }

  finish(writer: bigint, atMs: number): NodeUpdate[] {
    const edgeUpdates = this.#finishEdges(writer)
    const nodeUpdates = [...this.#drafts].flatMap(([name, draft]) => {
      const { document, before, state } = draft
      if (isChanged(draft)) deriveFields(editFile(state))
      const isRewritten = state.file !== undefined && fileHash(state) !== (before.file && fileHash(before))
      const hasRecords = changedFields(before, state).some((key) =>
        /^(import|saved:(rival|attached|edge-1)):/.test(key),
      )
      if (!isChanged(draft) && !isRewritten && !hasRecords && before.file?.file === state.file?.file)
        return []
      if (isRewritten && timeOf(state) <= timeOf(before)) setField(state, modifiedField, atMs)
      if (state.exists) state.fields.delete('moved:to')
      recordStamps(state, this.#stamps)
      return { id: name, state, delta: document.write(state, writer) }
    })
    const updates = new Map([...nodeUpdates, ...edgeUpdates].map((update) => [update.id, update]))
    return [...this.#touched].flatMap((name) => updates.get(name) ?? [])
  }

  [Symbol.dispose](): void {
    for (const { document } of this.#drafts.values()) document[Symbol.dispose]()
  }

  /** Undefined if the document needs a draft. */
  #edgeChanges(name: string): Map<string, string | undefined> | undefined {
    if (this.#drafts.has(name)) return undefined
    if (!this.#edges.has(name)) {
      const row = this.#index.documents.get(name)
      if (row === undefined || this.#index.hasConflicts(row.id)) return undefined
      this.#edges.set(name, { row, changes: new Map() })
      this.#touched.add(name)
    }
    return this.#edges.get(name)?.changes
  }

  #finishEdges(writer: bigint): NodeUpdate[] {
    return [...this.#edges].flatMap(([name, { row, changes: edges }]) => {
      if (edges.size === 0) return []
      const delta = this.#index.documents.open.change(row, (document) => document.writeEdges(edges, writer))
      if (delta !== undefined) return { id: name, delta, edges }
      this.#draft(name)
      return []
    })
  }

  #put(put: PutOperation): void {
    const { id, base, ifVersion } = put
    if (ifVersion !== undefined) this.#checkVersion(id, ifVersion)
    const { documents } = this.#index
    // An edit follows its note through a rename.
    const name = (base === undefined ? undefined : documents.namedAt(id, base)) ?? this.documentOf(id)
    let state = this.document(name)
    if (!state.exists && base === undefined) {
      // A deleted note stays restorable beside its successor, and another device may still be editing a deleted file.
      const wasNote = documents.get(name) !== undefined && (getField(state, 'type') ?? 'note') === 'note'
      if (state.file !== undefined || wasNote) state = this.document(this.create(id))
      replaceContent(state, emptyState(id))
    }
    state.exists = true
    if (base === undefined || base === documents.get(name)?.version) return applyPut(state, put)
    const original = documents.state(name, base)
    const edited = copyState(original)
    applyPut(edited, put)
    const identity = [documents.history(name, { limit: 1 }, base)[0]?.atMs, differences(original, edited)]
    mergeOnce(state, markerOf('saved', identity), mergeContents(original, state, edited))
  }

  #retargetEdges(from: string, to: string): void {
    for (const { from: start, type, properties } of this.#index.edges({ to: from, limit: -1 })) {
      if (type === 'wikilink') continue
      const state = this.document(this.#index.documents.named(start)?.name ?? start)
      setField(state, `edge:${type}\t${from}`, null)
      setField(state, `edge:${type}\t${to}`, properties)
    }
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
    const draft = this.#named.has(id) ? this.#drafts.get(this.documentOf(id)) : undefined
    if (!(draft?.state.exists ?? this.#index.typeOf(id) !== undefined)) throw nodeUnknown(id)
  }

  #draft(name: string): Draft {
    const known = this.#drafts.get(name)
    if (known !== undefined) return known
    const document = new NodeDocument(this.#index.documents.updates(name), name)
    const before = document.read()
    const draft = { document, before, state: copyState(before) }
    recordStamps(draft.state, this.#stamps)
    for (const [field, json] of this.#edges.get(name)?.changes ?? [])
      decideField(draft.state, field, JSON.parse(json ?? 'null'))
    this.#edges.delete(name)
    this.#touched.add(name)
    this.#drafts.set(name, draft)
    return draft
  }
}

function markerOf(kind: string, identity: unknown): string {
  return `${kind}:${hash('sha256', JSON.stringify(identity)).slice(0, 16)}`
}

/** The marker keeps a retry from merging the same change again. */
function mergeOnce(state: NodeState, marker: string, merged: NodeState): void {
  if (state.fields.has(marker)) return
  Object.assign(state, merged, { exists: state.exists })
  setField(state, marker, true)
}

function isChanged({ before, state }: Draft): boolean {
  return (
    before.exists !== state.exists ||
    (state.exists && (before.id !== state.id || differences(before, state).length > 0))
  )
}
