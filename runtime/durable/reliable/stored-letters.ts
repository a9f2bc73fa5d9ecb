// Stores the reliable messages and the timers that a durable actor has refused, until an operator replays or discards them.
//
// Each letter has a journal stream of its own below its receiver, so it takes no memory, outlasts `forget`, and is
// replicated, moved, exported and erased with the receiver. Its wake time lies beyond any date that a node will see,
// which makes the journal's index of wake times list the letters.
//
// Two streams cannot be written atomically, so the receiver's own record decides. The record that marks a message as
// refused has a timer with the letter, and the record of a successful replay has a timer without one. The receiver then
// writes or ends the stream, and removes the timer. The timer fires only if that was interrupted.
import { Fault } from '../../faults/fault.ts'
import { digestOf } from '../keys/digest.ts'
import { appendTo, endStream } from '../stream-writes.ts'
import type { Cell } from '../../cell/cell.ts'
import type { StuckFault } from '../../contracts/stuck.ts'
import type { Postponed } from '../../protocol/envelope.ts'
import type { DurableTimer } from '../delivery-state.ts'
import type { Durability, DurableContext } from '../durable-context.ts'
import type { ReliablePayload } from '../../protocol/system-messages.ts'

const timerName = '$dead 1'
const streamInfix = '/keys$dead-'
/** A letter's wake time is this plus the time of its refusal. */
const wakeOffsetMs = 2 ** 52
const interruptedAfterMs = 1_000
const lettersPerPage = 1_000

export interface StoredLetter extends Pick<
  ReliablePayload,
  'from' | 'sender' | 'number' | 'name' | 'payload'
> {
  readonly atMs: number
  readonly fault: StuckFault
  /** Set if the message was the firing of a timer. */
  readonly timer?: { readonly key: string; readonly dueMs: number }
}

export interface LetterAddress {
  /** The receiver. */
  readonly path: string
  readonly key: string
}

/** Keys of one sender sort in the order of sending. */
export function letterKey({ from, sender, number }: ReliablePayload): string {
  const ofSender = Buffer.from(digestOf(`${from} ${sender}`), 'base64url').toString('hex', 0, 6)
  return ofSender + number.toString(16).padStart(6, '0')
}

export function isLetterKey(key: unknown): key is string {
  return typeof key === 'string' && /^[\da-f]{18,26}$/.test(key)
}

/** The timer that stores a letter or, without one, deletes it. */
export function letterTimer(cell: Cell, key: string, letter?: StoredLetter): DurableTimer {
  const dueMs = cell.host.clock.wall() + interruptedAfterMs
  const timer = { key: `${timerName} ${key}`, name: timerName, payload: letter }
  return { ...timer, dueMs, periodMs: undefined, catchUp: 'once' }
}

/** All firings of one key have one letter, which is that of the latest refusal. */
export function refusedTimerLetter(
  cell: Cell,
  { key, dueMs, name, payload }: DurableTimer,
  fault: StuckFault,
): DurableTimer {
  const message = { from: cell.path, sender: `timer ${key}`, number: 1, name, payload }
  const letter = { ...message, fault, atMs: cell.host.clock.wall(), timer: { key, dueMs } }
  return letterTimer(cell, letterKey({ ...message, settled: 0 }), letter)
}

export function hasLetterTimer({ deliveryState }: DurableContext, key: string): boolean {
  return deliveryState.internal.has(`${timerName} ${key}`)
}

/**
 * Applies the letter timers to their streams. A timer whose stream cannot be written stays, and fires later.
 * @throws {Fault} the actor's own record could not be written
 */
export async function writeLetters(cell: Cell, durable: DurableContext): Promise<void> {
  const written: { key: string }[] = []
  for (const timer of durable.deliveryState.internalOf('letter')) {
    if (cell.extras.durable !== durable) return
    const id = streamOf({ path: cell.path, key: timer.key.slice(timerName.length + 1) })
    const letter = timer.payload as StoredLetter | undefined
    try {
      if (letter === undefined) await endStream(durable.durability, id, cell.host.clock.wall())
      else await appendLetter(durable.durability, id, letter)
      written.push({ key: timer.key })
    } catch (error) {
      cell.self?.log.warn('Cannot write a stored dead letter, and will try again', error)
    }
  }
  if (written.length === 0 || cell.extras.durable !== durable) return
  ;(durable.stage().timers ??= []).push(...written)
  await durable.settle(false)
}

/** Handles a letter timer. If this fails, the timer stays due and fires again. */
export async function resumeLetters(cell: Cell, durable: DurableContext): Postponed {
  try {
    await durable.settle(false)
    await writeLetters(cell, durable)
  } catch (error) {
    cell.self?.log.warn('Cannot write a stored dead letter, and will try again', error)
  }
  return () => 'taken'
}

/** Undefined if it has been replayed, discarded or erased. @throws {Fault} those of `Journal.read` */
export async function readLetter(
  { journal, codec }: Durability,
  address: LetterAddress,
): Promise<StoredLetter | undefined> {
  const id = streamOf(address)
  const head = await journal.head(id)
  if (head === undefined || head.isEnded) return undefined
  const [record] = await journal.read(id, head.seq, 1)
  if (record === undefined || record.kind === 'end') return undefined
  return codec.decode(record.body).replies?.[0]?.[1] as StoredLetter | undefined
}

/** Pages of the letters in this node's journal, including its copies of other nodes' letters. The oldest come first. */
export async function* letterPages({ journal }: Durability): AsyncGenerator<LetterAddress[]> {
  for (let after = { id: '', wakeMs: wakeOffsetMs }; ;) {
    const page = await journal.wakes(2 * wakeOffsetMs, lettersPerPage, after, true)
    yield page.flatMap(({ id }) => {
      const at = id.lastIndexOf(streamInfix)
      return at < 0 ? [] : { path: id.slice(0, at), key: id.slice(at + streamInfix.length) }
    })
    const last = page.at(-1)
    if (last === undefined || page.length < lettersPerPage) return
    after = last
  }
}

export function letterUnwritten(path: string): Fault {
  return new Fault(
    'journal-failed',
    `Cannot change a dead letter of "${path}": its last change is not written`,
    {
      hint: 'Check the disk, and try again.',
    },
  )
}

async function appendLetter({ journal, codec }: Durability, id: string, letter: StoredLetter): Promise<void> {
  const { epoch, seq } = await journal.recover(id, undefined, () => {})
  try {
    const body = codec.encode({ replies: [['dead', letter]] }, `store the dead letter "${id}"`)
    const { atMs } = letter
    const record = { id, epoch, seq: seq + 1, keepFrom: seq + 1, atMs, body, tags: [] }
    await appendTo(journal, { ...record, kind: 'whole', wakeMs: wakeOffsetMs + Math.floor(atMs) })
  } finally {
    journal.release(id, epoch)
  }
}

function streamOf({ path, key }: LetterAddress): string {
  return path + streamInfix + key
}
