// The committed state of an entity without events: it shows what a message has changed, and undoes that.
//
// A small state is kept encoded, and each change stores it whole. A large state is kept as a tree, and a change stores a
// patch. A patch follows only a whole state that this activation has stored, so it never meets a converted one.
// In both forms, what a handler has left gets the verdict of `checkStorable` before anything else reads it.
import { warnOnce } from '../../cell/diagnostics/warn-once.ts'
import { recordBytesMax } from '../../contracts/journal.ts'
import { copyData } from '../../base/copy-data.ts'
import { patchPolicy, recordsPerChainMost } from '../state/patches/policy.ts'
import { StateTree } from '../state/patches/state-tree.ts'
import { UnfitState } from '../state/patches/tree-builder.ts'
import { storedCopy } from '../state/stored-copy.ts'
import { checkStorable, storedValuesMost } from '../state/storable.ts'
import { invariant } from '../../base/invariant.ts'
import { payloadNodesMax } from '../../protocol/payload.ts'
import type { Cell } from '../../cell/cell.ts'
import type { Commit, StatePatch } from '../../contracts/commit.ts'
import type { Difference } from '../state/patches/state-tree.ts'
import type { StoredState } from '../state/stored-state.ts'

/** What a record takes besides its patch. */
const recordOverheadBytes = 64
/** A state grows by no more than its patches. Near the limit it is stored whole, so that the codec checks its size. */
const patchedBytesMost = (recordBytesMax / 8) * 7
/** After a failed attempt to use a tree, the next one waits twice as many messages, up to this many. */
const retryMessagesMost = 64
/** From this size, strict mode says why a state is stored whole. */
const warnedBytes = 100_000

/** A new state, in the form in which it is stored. */
export type SavedChange =
  /** `body` is a commit with nothing but the state. */
  | { readonly body: Uint8Array; readonly patch?: undefined }
  | { readonly patch: StatePatch; readonly bytes: number; readonly body?: undefined }

/** The end of a message, before its record is appended. */
export interface Closing {
  readonly change: SavedChange | undefined
  /** The new state as the handler has left it. The entity goes on without this object, so `index` may have it. */
  readonly retired: unknown
  /** Present if the tree stays. */
  readonly difference?: Difference
}

export class SavedState {
  readonly #cell: Cell
  readonly #stored: StoredState
  /** Undefined until the first message. */
  #committed: Uint8Array | StateTree | undefined = undefined
  /** What may still be stored as patches. Undefined until this activation has stored a whole state. */
  #patchBytesLeft: number | undefined = undefined
  #retryAfter = 0
  #messagesUntilRetry = 0
  /** Higher than the usual limit only for a state that was stored with more values. Such a state cannot grow. */
  #valuesMax = payloadNodesMax
  /** Whether the committed state is what `state()` has returned, and not one that is stored. */
  #isInitial: boolean

  constructor(cell: Cell, stored: StoredState) {
    this.#cell = cell
    this.#stored = stored
    this.#isInitial = stored.log.hasData === false
  }

  /** False if `begin` has failed. Only the journal then has the committed state. */
  get canUndo(): boolean {
    return this.#committed !== undefined
  }

  /** Whether the next change may be a patch, which a record without a change must not prevent. */
  get isChainOpen(): boolean {
    return (
      this.#committed instanceof StateTree &&
      (this.#patchBytesLeft ?? 0) > 0 &&
      this.#stored.recordsSinceSnapshot(this.#stored.log.appendedSeq + 1) < recordsPerChainMost
    )
  }

  /** Call before a message. An entity that gets only one does not pay for a tree. @throws {Fault} those of `whole` */
  begin(): void {
    const committed = this.#committed
    if (committed instanceof StateTree) return
    if (committed === undefined) return this.#adopt()
    if (committed.length < patchPolicy.stateBytesLeast || this.#stored.log.willHaveData === false) return
    if (this.#messagesUntilRetry-- > 0) return
    const tree = StateTree.of(this.#cell.state)
    if (tree instanceof UnfitState) return this.#retryLater(tree, committed.length)
    this.#committed = tree
    this.#cell.state = tree.working
  }

  /** The state for the open message's handler. */
  lend(): unknown {
    const tree = this.#treeInUse
    return tree === undefined ? this.#cell.state : (this.#cell.state = tree.lend())
  }

  /** A copy of the state with the open changes, for `index`. */
  copy(): unknown {
    const tree = this.#treeInUse
    return tree === undefined ? copyData(this.#cell.state) : tree.workingCopy()
  }

  frozenCopy(isMessageOpen: boolean): unknown {
    const committed = this.#committed
    if (committed instanceof StateTree) return committed.frozenCommittedCopy()
    const state = isMessageOpen && committed !== undefined ? this.#decode(committed) : this.#cell.state
    return copyData(state, { isFrozen: true })
  }

  /** Within a transaction: takes the state away from the handler that has just run. @throws {Fault} `payload-unencodable` */
  detach(emptyState: Uint8Array | undefined): void {
    const [tree, difference] = this.#compare(emptyState)
    if (tree !== undefined) this.#cell.state = tree.advance(difference)
    else this.#own()
  }

  /** @param emptyState as `forget` left the state, if the message has called it @throws {Fault} those of `whole` */
  isChanged(emptyState: Uint8Array | undefined): boolean {
    const [tree, difference] = this.#compare(emptyState)
    return tree === undefined
      ? this.#wholeChange(emptyState) !== undefined
      : tree.changesWith(difference).length > 0
  }

  /** The open change. It can still be undone afterwards. @throws {Fault} those of `whole` */
  close(emptyState: Uint8Array | undefined): Closing {
    const cell = this.#cell
    invariant(
      !this.#isInitial || emptyState !== undefined || this.#stored.log.willHaveData !== true,
      'The initial state of an entity was about to replace its stored state',
    )
    const [tree, difference] = this.#compare(emptyState)
    if (tree === undefined) {
      const retired = this.#own()
      const change = this.#wholeChange(emptyState, retired)
      if (difference !== undefined) this.#retryLater(difference, change?.body?.length ?? 0)
      return { change, retired: retired.data }
    }
    const retired = cell.state === tree.working ? undefined : cell.state
    const changes = tree.changesWith(difference)
    const patched = changes.length === 0 ? undefined : this.#patchOf(changes)
    if (patched !== undefined) return { change: patched, retired, difference }
    // The record reads the state in memory, which `index` must not have changed by then.
    cell.state = tree.advance(difference)
    const change = changes.length === 0 ? undefined : this.#whole({ ...this.#stored.current(), shared: [] })
    return { change, retired, difference: { ...difference, change: undefined } }
  }

  /** The record has been appended. */
  commit({ change, difference }: Closing, emptyState: Uint8Array | undefined): void {
    const committed = this.#committed
    if ((change ?? emptyState) !== undefined) this.#isInitial = change === undefined
    if (committed instanceof StateTree && difference !== undefined)
      this.#cell.state = committed.commit(difference)
    else this.#committed = change?.body ?? emptyState ?? committed
    if (change?.patch !== undefined) {
      this.#patchBytesLeft = (this.#patchBytesLeft ?? 0) - change.bytes
      this.#retryAfter = 0
    } else if (change !== undefined) {
      const { length } = change.body
      this.#patchBytesLeft = Math.min(
        Math.max(length, patchPolicy.chainBytesLeast),
        patchedBytesMost - length,
      )
    } else if (emptyState !== undefined) this.#patchBytesLeft = undefined
  }

  /** The committed state, after a message has failed. Call only if `canUndo`. */
  undo(): unknown {
    const committed = this.#committed
    invariant(committed !== undefined, 'An entity was undone without a committed state')
    return committed instanceof StateTree ? committed.undo() : this.#decode(committed)
  }

  /** The state in memory has been replaced by a stored one, or by the initial one if `isInitial`. */
  reset(isInitial: boolean = false): void {
    this.#committed = this.#patchBytesLeft = undefined
    this.#isInitial = isInitial
  }

  /** The state in memory. @throws {Fault} `payload-unencodable` `payload-too-large` */
  whole(): SavedChange & { readonly body: Uint8Array } {
    this.#check()
    return this.#whole(this.#stored.current())
  }

  #whole(state: NonNullable<Commit['state']>): SavedChange & { readonly body: Uint8Array } {
    return { body: new Uint8Array(this.#encode(state)) }
  }

  /** @returns bytes that are good until the next call @throws {Fault} `payload-too-large` */
  #encode(state: NonNullable<Commit['state']> = this.#stored.current()): Uint8Array {
    return this.#stored.log.owner.durability.codec.encode(
      { state: { ...state, isChecked: true } },
      this.#attempt,
    )
  }

  get #attempt(): string {
    return `store the state of "${this.#cell.path}"`
  }

  /** Makes the state in memory the committed one. */
  #adopt(): void {
    const values = this.#check(this.#isInitial ? payloadNodesMax : storedValuesMost)
    this.#valuesMax = Math.max(payloadNodesMax, values)
    this.#committed = this.#whole(this.#own()).body
  }

  /** @returns how many values the state in memory has */
  #check(valuesMax = this.#valuesMax): number {
    return checkStorable(this.#cell.state, this.#attempt, { valuesMax })
  }

  /** Undefined unless the state in memory is the tree itself. */
  get #treeInUse(): StateTree | undefined {
    const tree = this.#committed
    return tree instanceof StateTree && this.#cell.state === tree.working ? tree : undefined
  }

  #compare(emptyState: Uint8Array | undefined): [StateTree, Difference] | [undefined, UnfitState?] {
    if (this.#treeInUse === undefined) this.#check()
    const tree = this.#committed
    if (!(tree instanceof StateTree) || emptyState !== undefined) return [undefined]
    const difference = tree.compare(this.#cell.state)
    return difference instanceof UnfitState ? [undefined, difference] : [tree, difference]
  }

  /** What a tree cannot hold differs from that tree. */
  #wholeChange(emptyState: Uint8Array | undefined, state?: Commit['state']): SavedChange | undefined {
    const before = emptyState ?? this.#committed
    if (before === undefined) return undefined
    const bytes = this.#encode(state)
    const isSame = before instanceof Uint8Array && Buffer.compare(bytes, before) === 0
    return isSame ? undefined : { body: new Uint8Array(bytes) }
  }

  /** Undefined if the whole state is due. */
  #patchOf(changes: StatePatch['changes']): SavedChange | undefined {
    if (!this.isChainOpen) return undefined
    const patch = { changes, removed: this.#stored.current().removed }
    try {
      const bytes = this.#stored.log.encode(0, { patch }).byteLength + recordOverheadBytes
      return bytes <= (this.#patchBytesLeft ?? 0) ? { patch, bytes } : undefined
    } catch {
      // The patch is nested too deeply, or is too large.
      return undefined
    }
  }

  #retryLater({ remedy, message }: UnfitState, bytes: number): void {
    this.#messagesUntilRetry = this.#retryAfter
    this.#retryAfter = Math.min(2 * this.#retryAfter + 1, retryMessagesMost)
    if (this.#cell.host.isStrict && bytes > warnedBytes && remedy !== undefined)
      warnOnce(
        this.#cell,
        `The state has ${message}, so each change stores all of its more than 100 kB. ${remedy}`,
      )
  }

  /** Replaces the state with a copy, since the handler may keep parts of it. @returns the replaced state, for the codec */
  #own(): NonNullable<Commit['state']> {
    const cell = this.#cell
    const [retired, facts] = [this.#stored.current(), { values: 0, mayRepeat: false }]
    cell.state = storedCopy(cell.state, facts)
    // This saves the codec its own search for repeated objects, which costs as much as the copy.
    return facts.mayRepeat ? retired : { ...retired, shared: [] }
  }

  /** Decoded byte arrays may share the memory of their source. */
  #decode(bytes: Uint8Array): unknown {
    return this.#stored.log.owner.durability.codec.decode(new Uint8Array(bytes)).state?.data
  }
}
