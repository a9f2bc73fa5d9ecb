// Runs a node's claims, appends and releases in call order, in batches. It keeps only the heads of claimed actors.
import { setImmediate } from 'node:timers/promises'
import { Fault } from '../../../../runtime/faults/fault.ts'
import { describeRecord, fenced, tooLarge } from '../../../journal/append-faults.ts'
import { AppendBatch } from './append-batch.ts'
import type { Append } from '../../../../runtime/contracts/journal.ts'
import type { BatchResult } from './append-batch.ts'
import type { ClaimRequest, JournalBackend, UnusedClaim } from './journal-backend.ts'
import type { HeadRow } from './rows.ts'

/** Record bytes that may wait for PostgreSQL on one node. */
export const storePendingBytesMax = 134_217_728
export const batchOperations = 2_048
const gatherTurns = 8
const batchBytes = 4_194_304
/** The response must fit in socket buffers, or a paused node would keep the transaction open. */
export const batchClaims = 64

interface AppendOperation {
  readonly type: 'append'
  readonly id: string
  readonly append: Append
  readonly done: (fault: Fault | undefined) => void
  fault: Fault | undefined
}

type ClaimOperation = ClaimRequest & {
  readonly type: 'claim'
  readonly result: PromiseWithResolvers<HeadRow>
}
type Release = UnusedClaim & { readonly type: 'release' }

/** Appends run first, then releases, then claims. */
interface Round {
  readonly batch: AppendBatch
  readonly appends: AppendOperation[]
  /** Released actors without records, whose rows are deleted. */
  readonly unused: Release[]
  readonly claims: Map<string, ClaimOperation>
  bytes: number
}

export class JournalWriter {
  readonly #backend: JournalBackend
  readonly #onCommit: (result: BatchResult) => void
  readonly #nextTurn: () => Promise<void>
  readonly #claimed = new Map<string, HeadRow>()
  readonly #queue: (AppendOperation | ClaimOperation | Release)[] = []
  #pendingBytes = 0
  #running: Promise<void> | undefined

  constructor(
    backend: JournalBackend,
    onCommit: (result: BatchResult) => void,
    nextTurn: () => Promise<void> = setImmediate,
  ) {
    this.#nextTurn = nextTurn
    this.#backend = backend
    this.#onCommit = onCommit
  }

  claim(request: ClaimRequest): Promise<HeadRow> {
    const result = Promise.withResolvers<HeadRow>()
    this.#enqueue({ ...request, type: 'claim', result })
    return result.promise
  }

  /** @param refusal fails the append in its turn */
  append(given: Append, done: AppendOperation['done'], refusal: Fault | undefined): void {
    const fault = refusal ?? tooLarge(given) ?? this.#checkCapacity(given)
    const body = fault === undefined ? Buffer.from(given.body) : Buffer.alloc(0)
    this.#pendingBytes += body.byteLength
    this.#enqueue({
      type: 'append',
      id: given.id,
      append: { ...given, body, tags: [...given.tags] },
      done,
      fault,
    })
  }

  release(id: string, epoch: number): void {
    this.#enqueue({ type: 'release', id, epoch })
  }

  async drained(): Promise<void> {
    await this.#running
  }

  #checkCapacity(append: Append): Fault | undefined {
    if (this.#pendingBytes + append.body.byteLength <= storePendingBytesMax) return undefined
    return new Fault(
      'journal-busy',
      `Cannot append ${describeRecord(append)}: ${this.#pendingBytes} bytes are waiting for PostgreSQL`,
      { hint: 'Retry later, and check the load of the database.' },
    )
  }

  #enqueue(operation: AppendOperation | ClaimOperation | Release): void {
    this.#queue.push(operation)
    this.#running ??= this.#run()
  }

  async #run(): Promise<void> {
    try {
      while (this.#queue.length > 0) {
        await this.#gather()
        const round = this.#takeRound()
        await this.#commitAppends(round)
        if (round.claims.size + round.unused.length > 0) await this.#commitClaims(round)
      }
    } finally {
      this.#running = undefined
    }
  }

  /** Actors resumed by the last batch run over several turns of the event loop. Waiting for them saves a commit. */
  async #gather(): Promise<void> {
    for (let turn = 0, length = 0; turn < gatherTurns && this.#queue.length > length; turn++) {
      length = this.#queue.length
      await this.#nextTurn()
    }
  }

  #takeRound(): Round {
    const round: Round = { batch: new AppendBatch(), appends: [], unused: [], claims: new Map(), bytes: 0 }
    let count = 0
    for (const operation of this.#queue) {
      const isFull = count >= batchOperations || round.bytes >= batchBytes || round.claims.size >= batchClaims
      if (isFull || round.claims.has(operation.id)) break
      count++
      const head = this.#claimed.get(operation.id)
      if (operation.type === 'claim') round.claims.set(operation.id, operation)
      else if (operation.type === 'append') {
        const { append } = operation
        operation.fault ??=
          head?.epoch === append.epoch ? round.batch.add(head, append) : fenced(append, head?.epoch)
        round.appends.push(operation)
        round.bytes += append.body.byteLength
      } else if (head?.epoch === operation.epoch) {
        this.#claimed.delete(operation.id)
        if (head.seq === 0) round.unused.push(operation)
      }
    }
    this.#queue.splice(0, count)
    return round
  }

  async #commitAppends({ batch, appends, bytes }: Round): Promise<void> {
    const result = await batch.commit(this.#backend)
    this.#pendingBytes -= bytes
    for (const id of result.faults.keys()) this.#claimed.delete(id)
    this.#onCommit(result)
    for (const { id, done, fault } of appends) done(fault ?? result.faults.get(id))
  }

  async #commitClaims({ claims, unused }: Round): Promise<void> {
    try {
      const heads = await this.#backend.claim([...claims.values()], unused)
      for (const head of heads) {
        this.#claimed.set(head.id, { ...head })
        claims.get(head.id)?.result.resolve(head)
        claims.delete(head.id)
      }
      for (const { id, result } of claims.values()) result.reject(claimRejected(id))
    } catch (fault) {
      for (const { result } of claims.values()) result.reject(fault)
    }
  }
}

export function claimRejected(id: string): Fault {
  return new Fault(
    'journal-fenced',
    `Cannot recover "${id}": it has a newer owner, or this node was removed`,
    {
      hint: 'Leave the actor to its current owner.',
      details: { id },
    },
  )
}
