// Counts how a thread's operations end for their callers. The thread that produces the end counts it, once: the
// receiver's for an answer in time, and the caller's for an expiry or a lost route.
import { onceName } from '../../protocol/system-messages.ts'
import { callName } from '../../protocol/call-message.ts'
import { addDuration, emptyHistogram } from './handler-latency.ts'
import { LoadMeter } from './load-meter.ts'
import { roomName } from '../../protocol/room-messages.ts'
import type { Clock } from '../../contracts/clock.ts'
import type { FaultRecord } from '../../faults/fault.ts'
import type { Message } from '../../protocol/call-message.ts'
import type { Addressable, Envelope } from '../../protocol/envelope.ts'
import type { LatencyHistogram } from './handler-latency.ts'

/** Fault codes that are counted separately for one operation. Further ones count as "(other)". */
const operationCodesMax = 32
/** Remote actors whose unanswered operations a thread counts separately between two readings. */
const unplacedActorsMax = 1_000

/** Operations of a workflow above which further step names count together as "(step)". */
const countedStepsMax = 64

/** Stands for the names and codes that are not counted separately. */
export const otherName = '(other)'

export interface FaultCount {
  readonly code: string
  count: number
  /** Those of `count` in the subtrees that `admin.hotspots` was last told to exclude. */
  excluded: number
  /** The latest one's message, receiver and sending actor. */
  message: string
  path: string
  sender: string | null
}

export interface OperationCounts {
  /** A definition, a command, a route such as `GET /receipt`, `TYPE rule` or `TYPE view`. */
  readonly subject: string
  /** A message name, `(run)` for the runs of a workflow, `(step NAME)`, `(wait)`, `(command)`, `(route)`, `(rule)`, `(view)` or `(other)`. */
  readonly name: string
  /** Asks that have reached a mailbox, or calls of a command with one result. */
  asked: number
  succeeded: number
  readonly faults: FaultCount[]
  /** Empty unless the node has the option `latencies`. Streams and runs are not timed. */
  readonly latency: LatencyHistogram
}

/** A cell, or the address of an actor that is not in this thread. */
interface Receiver extends Addressable {
  readonly definition?: { readonly name: string; understands(message: string): boolean }
}

type Failure = Pick<FaultRecord, 'code' | 'message'> & { readonly details?: FaultRecord['details'] }

/** Ends that the sender chose. */
const withdrawn: ReadonlySet<string> = new Set([
  'ask-cancelled',
  'command-cancelled',
  'workflow-cancelled',
  'message-unwanted',
])

/** An operation that has not ended. */
export class Operation {
  readonly #meter: OperationMeter
  readonly #name: string
  readonly #startMs: number | undefined
  #to: Receiver
  #from: Addressable | undefined = undefined
  #counts: OperationCounts | undefined = undefined
  #isOver = false

  constructor(meter: OperationMeter, to: Receiver, name: string, startMs?: number) {
    this.#meter = meter
    this.#to = to
    this.#name = name
    this.#startMs = startMs
  }

  sentBy(from: Addressable | undefined): this {
    this.#from = from
    return this
  }

  reached(cell: Receiver): void {
    this.#to = cell
    this.#counts = this.#meter.countsOf(cell, this.#name)
    this.#counts.asked++
  }

  /** Leaves the end uncounted, because another thread has counted it or it is no outcome. */
  forget(): void {
    this.#isOver = true
  }

  end(fault?: Failure): void {
    if (this.#isOver || (fault !== undefined && withdrawn.has(fault.code))) return
    this.#isOver = true
    const { clock, isExcluded } = this.#meter
    const counts = this.#counts ?? this.#meter.countsOf(this.#to, this.#name)
    if (clock !== undefined && this.#startMs !== undefined)
      addDuration(counts.latency, Math.max(0, clock.now() - this.#startMs), fault !== undefined)
    if (fault === undefined) counts.succeeded++
    else {
      const { path } = this.#to
      const example = { message: fault.message.slice(0, 500), path, sender: this.#from?.path ?? null }
      // An aborted transaction is otherwise a refusal, and overload is an error wherever it is met.
      const code = fault.details?.['isOverload'] === true ? 'mailbox-full' : fault.code
      addFault(counts, { code, count: 1, excluded: Number(isExcluded(path)), ...example })
    }
  }
}

export class OperationMeter {
  /** Undefined unless operations are timed. */
  readonly clock: Clock | undefined
  readonly load: LoadMeter | undefined
  isExcluded: (path: string) => boolean = () => false
  /** Counting would slow a bare tell, so without timing it begins with the first reading. */
  #countsTells: boolean
  readonly #bySubject = new Map<string, Map<string, OperationCounts>>()
  /** Their `subject` is a path, whose definition only the main thread can look up. */
  readonly #unplaced = new Map<string, OperationCounts>()
  #last: OperationCounts = emptyCounts('', '')

  constructor(clock: Clock | undefined) {
    this.clock = clock
    this.load = clock && new LoadMeter(clock)
    this.#countsTells = clock !== undefined
  }

  /** Undefined for a system message, and for the requests of a stream, which its reader counts as a whole. */
  beginAsk(to: Receiver, message: Message, startMs: number): Operation | undefined {
    const name = operationName(message)
    return name === undefined ? undefined : new Operation(this, to, name, startMs)
  }

  /** For an app's code that no message reaches. The subject and name must come from code, so that their number is bounded. */
  begin(
    subject: string,
    name: string,
    path: string = subject,
    startMs: number | undefined = this.clock?.now(),
  ): Operation {
    return new Operation(
      this,
      { path, definition: { name: subject, understands: () => true } },
      name,
      startMs,
    )
  }

  /** A step's name can be made from data, as in `charge 17`. Numbers are therefore left out, and the names are limited. */
  beginStep(workflow: string, step: string, path: string): Operation {
    const name = `(step ${step.replaceAll(/\d+/g, 'N')})`
    const known = this.#bySubject.get(workflow)
    const counted = known === undefined || known.size < countedStepsMax || known.has(name) ? name : '(step)'
    this.countsOf({ path, definition: { name: workflow, understands: () => true } }, counted)
    return this.begin(workflow, counted, path)
  }

  beginCommand(name: string, isTimed: boolean): Operation {
    const command = { path: name, definition: { name, understands: () => true } }
    if (isTimed) this.countsOf(command, '(command)').asked++
    return new Operation(this, command, '(command)', isTimed ? this.clock?.now() : undefined)
  }

  runEnded(run: Receiver, fault: Failure | undefined): void {
    new Operation(this, run, '(run)').end(fault)
  }

  /** Nobody waits for a tell or a timer's message, so it ends with its handler. */
  handled(cell: Receiver, envelope: Envelope, tookMs: number | undefined): void {
    this.load?.note(cell, envelope.call?.metadata)
    if (!this.#countsTells || envelope.origin?.isAsk === true || envelope.name.startsWith('$')) return
    const counts = this.countsOf(cell, envelope.name)
    counts.succeeded++
    if (tookMs !== undefined) addDuration(counts.latency, tookMs, false)
  }

  notHandled(envelope: Envelope, describe: () => Failure): void {
    if (!this.#countsTells || envelope.origin?.isAsk === true) return
    new Operation(this, envelope.to, operationName(envelope) ?? otherName, this.clock?.now())
      .sentBy(envelope.from)
      .end(describe())
  }

  countsOf(to: Receiver, given: string): OperationCounts {
    const { definition } = to
    if (definition === undefined) return this.#unplacedCounts(to.path, given)
    if (this.#last.name === given && this.#last.subject === definition.name) return this.#last
    const name = given === '(run)' || definition.understands(given) ? given : otherName
    const byName = this.#bySubject.get(definition.name) ?? new Map<string, OperationCounts>()
    let counts = byName.get(name)
    if (counts === undefined)
      this.#bySubject.set(definition.name, byName.set(name, (counts = emptyCounts(definition.name, name))))
    this.#last = counts
    return counts
  }

  /** The counts since the thread started, and the unplaced ones since the previous reading. */
  read(): { placed: OperationCounts[]; unplaced: OperationCounts[] } {
    this.#countsTells = true
    const unplaced = [...this.#unplaced.values()]
    this.#unplaced.clear()
    return {
      placed: this.#bySubject
        .values()
        .flatMap((byName) => byName.values())
        .toArray(),
      unplaced,
    }
  }

  /** In a full table, one actor stands for all whose path begins alike, such as the entities of a type. */
  #unplacedCounts(path: string, name: string): OperationCounts {
    const { size } = this.#unplaced
    const group = size < unplacedActorsMax ? path : path.split('/', 1).join('')
    const key = size < 2 * unplacedActorsMax ? `${group} ${name}` : otherName
    const counts = this.#unplaced.get(key) ?? emptyCounts(path, name)
    this.#unplaced.set(key, counts)
    return counts
  }
}

export function emptyCounts(subject: string, name: string): OperationCounts {
  return { subject, name, asked: 0, succeeded: 0, faults: [], latency: emptyHistogram() }
}

export function addFault({ faults }: OperationCounts, added: FaultCount): void {
  const fits = faults.length < operationCodesMax || faults.some(({ code }) => code === added.code)
  const code = fits ? added.code : otherName
  const known = faults.find((one) => one.code === code)
  if (known === undefined) faults.push({ ...added, code })
  else
    Object.assign(known, added, {
      code,
      count: known.count + added.count,
      excluded: known.excluded + added.excluded,
    })
}

/** A call can wrap a keyed ask. A payload that this thread only relays is not decoded, and hides the name. */
function operationName({ name, payload }: Message, wrappersLeft = 2): string | undefined {
  if (!name.startsWith('$')) return name
  if (name === roomName) {
    const request = Object(payload) as { readonly type?: string; readonly name?: string }
    return request.type === 'join' ? 'connected' : request.name
  }
  if (wrappersLeft === 0 || (name !== callName && name !== onceName)) return undefined
  const inner = Object(payload) as Message & { readonly window?: number }
  if (inner.window !== undefined) return undefined
  return typeof inner.name === 'string' ? operationName(inner, wrappersLeft - 1) : otherName
}
