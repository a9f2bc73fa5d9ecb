// What a recorded run of an app has sent and handled.
import { Fault } from '../../../../runtime/faults/fault.ts'
import { isBug } from '../../../../runtime/faults/app-faults.ts'
import { isOutage } from '../../../../runtime/protocol/outage.ts'
import { faultRowOf } from '../../../../runtime/faults/fault-table.ts'
import { sourceOf } from '../../../../runtime/faults/fault-source.ts'
import { brief } from '../timeline.ts'
import { digestOf, fieldsOf } from './fields.ts'
import type { TestFailure } from './assertion.ts'
import type { History, StepRecord } from '../../../../node/features/workflows/history/history.ts'
import type { CallSite } from './call-site.ts'
import type { Change, Fields } from './fields.ts'

export interface Moment {
  /** On the cluster's clock. */
  readonly atMs: number
  /** Orders the moments of one run. */
  readonly order: number
  /** How many lines the run's log had. */
  readonly logged: number
  /** Undefined for the test's own code. */
  readonly node: string | undefined
  /** The user on whose behalf it happens. */
  readonly caller: string | undefined
}

export interface Message {
  readonly to: string
  readonly name: string
  /** The payload, shortened for display. */
  readonly text: string
  readonly payload: Fields
  readonly digest: number
}

export interface Sent extends Moment, Message {
  /** `command` and `request` come from the test's users, and `call` goes to an outside service. */
  readonly kind:
    | 'tell'
    | 'reliable'
    | 'ask'
    | 'command'
    | 'request'
    | 'call'
    | 'after'
    | 'every'
    | 'cancel'
    | 'task'
    | 'stash'
  /** An actor's path, or a description such as `a command of ada`. */
  readonly from: string
  /** The sender's file and line, or the step of a workflow. */
  place: string | undefined
  /** The handler that has sent it. */
  readonly parent?: Handled | undefined
  /** The attempt of a workflow's step that has sent it. */
  readonly step?: Attempt | undefined
  /** The run of a command that has sent it. */
  readonly command?: Invocation | undefined
  /** The attempt of a transaction to which it belongs. */
  readonly transaction?: { hasThrown: boolean }
  /** Of the actor that holds a task or stash. */
  readonly incarnation?: unknown
  /** Equal in all attempts at one piece of work, such as a command with its key. */
  readonly work: unknown
  /** Equal within one attempt at that work. */
  readonly attempt: unknown
  /** Equal where a later request can depend on an earlier reply: in one handler, command or run, or for one user. */
  readonly sequence: unknown
  /** An idempotency key, or the key of a timer. */
  readonly key?: string | undefined
  readonly timer?: {
    readonly ms: number
    readonly isDurable: boolean
    readonly catchesUp: boolean
    readonly hasOwnKey: boolean
  }
  /** Whether its sender has got a reply, or a task has ended. */
  isAnswered: boolean
  /** The code of the fault that its sender has got. */
  faultCode?: string | undefined
  /** Why an ask or outside call has failed: a code, or an HTTP status from 400. */
  failure?: string | undefined
  /** An outside call that has not reached its service. */
  isUndelivered?: boolean
  readonly isFromTest: boolean
  readonly isFromCheck: boolean
}

/** `misuse` is a fault of Troupe's that is no outage, and `deliberate` is the app's own error. */
export type ThrownKind = 'bug' | 'misuse' | 'outage' | 'deliberate'

/** One run of a command's function. Its moment is its end, if it has one. */
export interface Invocation extends Moment {
  /** Its name and input. */
  readonly command: string
  /** Equal in the retries of one request. */
  readonly key: string | undefined
  readonly handler: unknown
  /** Where its function begins. */
  place: string | undefined
  outcome: Handled['outcome']
  reply: string
  thrown?: ThrownKind
  thrownAt?: string | undefined
  faultCode?: string
}

export interface Handled extends Moment, Message {
  readonly from: string | undefined
  readonly wallMs: number
  readonly actor: 'entity' | 'durable' | 'volatile' | 'built-in'
  /** Differs after each restart and failover. */
  readonly incarnation: unknown
  /** Where its handler begins, or has thrown an error that is no refusal. */
  place: string | undefined
  thrownAt?: string | undefined
  /** Present if it is no message, but a conversion of the state from one version to another. */
  readonly versions?: readonly [from: number, to: number]
  readonly handler: unknown
  readonly stateBefore: number
  stateAfter: number
  changes: readonly Change[]
  reply: string
  /** The first values in its reply, each with the fields of the state that had it. */
  replyValues: ReadonlyMap<string, readonly string[]>
  outcome: 'running' | 'returned' | 'refused' | 'threw'
  thrown?: ThrownKind
  /** Its change is missing from the actor's later states. */
  isLost: boolean
  sent: Sent | undefined
  /** The call of `after` or `every`, if a timer has sent it. */
  timer?: Sent | undefined
  /** Present if its handler has used the transient state. */
  transient?: {
    readonly before: number
    readonly after: number
    readonly changes: readonly Change[]
    readonly site: CallSite
  }
}

/** An attempt of a workflow's step or compensation. Its moment is its end, if it has one. */
export interface Attempt extends Moment {
  readonly run: string
  /** The key of the step, also for its compensation. */
  readonly step: string
  readonly name: string
  readonly isCompensation: boolean
  readonly isChild: boolean
  /** The call of `flow`. */
  place: string | undefined
  outcome: 'running' | 'returned' | 'threw'
  error: string
}

/** Why a run or step has failed. */
export interface Failed {
  readonly faultCode: string | undefined
  readonly reason: string | undefined
  readonly hint: string | undefined
}

export interface Step extends Failed, Pick<StepRecord, 'key' | 'name' | 'kind' | 'status'> {
  readonly place: string | undefined
  readonly canUndo: boolean
  /** False if it only reads, or the app has declared that nothing is to be undone. */
  readonly needsCompensation: boolean
  readonly isChild: boolean
  /** The path of the run that it has called. */
  readonly child: string | undefined
}

/** The last state of a workflow's run. Its moment is its end, or else its last message. */
export interface Run extends Moment, Failed {
  readonly path: string
  readonly status: History['status']
  /** Undefined after `continueAsNew`. */
  readonly input: Message | undefined
  /** The names of the signals that it has not taken. */
  readonly signals: readonly string[]
  /** Where its function has thrown. */
  readonly thrownAt: string | undefined
  /** Why it waits for an operator. */
  readonly divergence: History['divergence']
  readonly steps: readonly Step[]
}

export type Recorded = Sent | Handled | Attempt | Run | Invocation

export interface Recording {
  readonly sent: readonly Sent[]
  readonly handled: readonly Handled[]
  readonly attempts: readonly Attempt[]
  readonly runs: readonly Run[]
  readonly commands: readonly Invocation[]
  /** What the workload or the check has thrown. */
  readonly failure?: TestFailure | undefined
  /** When the built-in checks and the test's check began, and which incarnations were alive then. */
  readonly end: { readonly atMs: number; readonly wallMs: number; readonly alive: ReadonlySet<unknown> }
}

export const emptyRecording: Recording = {
  sent: [],
  handled: [],
  attempts: [],
  runs: [],
  commands: [],
  end: { atMs: 0, wallMs: 0, alive: new Set() },
}

export function messageOf(to: string, name: string, value: unknown): Message {
  const payload = fieldsOf(value)
  return { to, name, text: brief(value), payload, digest: digestOf(payload) }
}

export function callText(call: Message): string {
  return call.text === '' ? call.name : messageText(call)
}

export function isRead({ kind, name }: Sent): boolean {
  return kind === 'call' && /^(GET|HEAD) /.test(name)
}

export function attemptText({ run, name, isCompensation, place }: Attempt): string {
  return `${isCompensation ? 'the compensation of ' : ''}${run} step "${name}"${placeText(place)}`
}

export function invocationText({ command, caller }: Invocation): string {
  return `the command ${command}${caller === undefined ? '' : ` of ${caller}`}`
}

export function conversionText({ name, to, versions: [from, next] = [0, 0] }: Handled): string {
  return `the ${name} of ${to} ${from === next ? 'by another release' : `from version ${from} to ${next}`}`
}

export function changeCauseText(one: Handled): string {
  return one.versions === undefined ? `${messageText(one)} in ${one.to}` : conversionText(one)
}

/** Empty unless the app has sent it. */
export function senderText({ sent, timer }: Handled): string {
  if (timer?.place !== undefined) return `, from the timer set at ${timer.place}`
  return sent?.place === undefined || sent.isFromTest ? '' : `, sent at ${sent.place}`
}

/** Troupe makes this fault, but the app has asked for it with `creates`. */
export const declaredRefusal = 'entity-unknown'

export function thrownKindOf(error: unknown): ThrownKind {
  if (!Fault.is(error)) return isBug(error) ? 'bug' : 'deliberate'
  const isDeliberate = sourceOf(error) !== 'troupe' || error.code === declaredRefusal
  if (isOutage(error)) return 'outage'
  return isDeliberate ? 'deliberate' : 'misuse'
}

export function placeText(place: string | undefined): string {
  return place === undefined ? '' : ` (${place})`
}

/** The completed steps of a failed or cancelled run that have no compensation. */
export function uncompensated({ status, steps }: Run): Run['steps'] {
  if (status !== 'failed' && status !== 'cancelled') return []
  return steps.filter(
    (one) => one.kind === 'step' && one.status === 'completed' && one.needsCompensation && !one.canUndo,
  )
}

export function messageText({ name, text }: Message): string {
  return `${name}(${text})`
}

export function messageKey({ to, name, digest }: Message): string {
  return `${to} ${name} ${digest}`
}

/** Whether an ask has failed for a reason that another attempt would not change. */
export function wasRefused({ faultCode }: Sent): boolean {
  if (faultCode === undefined || faultCode === 'ask-cancelled') return false
  return (faultRowOf(faultCode)?.[0] ?? 'refusal') === 'refusal'
}

export function tookEffect({ changes, isLost }: Handled): boolean {
  return changes.length > 0 && !isLost
}

/** If an entity's message does not commit, only its handler's asks and outside calls have left. */
export function hasLeft({ parent, kind }: Sent): boolean {
  if (kind === 'ask' || kind === 'call') return true
  return parent?.actor !== 'entity' || (parent.outcome === 'returned' && !parent.isLost)
}

/** Marks the changes that a crash has undone: going back from an actor's last state, they lead to none of its states. */
export function markLostChanges(handled: readonly Handled[]): void {
  const stored = handled.filter(({ actor }) => actor === 'entity' || actor === 'durable')
  for (const own of Map.groupBy(stored, ({ to }) => to).values()) {
    const firstSeen = new Map<number, number>()
    for (const { stateBefore, order } of own.toReversed()) firstSeen.set(stateBefore, order)
    let next: Handled | undefined
    for (const one of own.toReversed()) {
      const isOnAnotherBranch =
        next !== undefined &&
        one.stateAfter !== next.stateBefore &&
        (firstSeen.get(next.stateBefore) ?? Infinity) <= one.order
      if (isOnAnotherBranch) one.isLost = one.changes.length > 0
      else next = one
    }
  }
}

/** Marks the changes of transactions that a throw has ended, also where no later message shows the earlier state. */
export function markUndoneTransactions(handled: readonly Handled[]): void {
  for (const [transaction, own] of Map.groupBy(handled, ({ sent }) => sent?.transaction))
    if (transaction?.hasThrown === true || (transaction && own.some(({ thrown }) => thrown !== undefined)))
      for (const one of own) one.isLost = one.changes.length > 0
}

export function linkToTimers({ sent, handled }: Pick<Recording, 'sent' | 'handled'>): void {
  const timers = Map.groupBy(
    sent.filter((one) => one.timer !== undefined && hasLeft(one)),
    messageKey,
  )
  for (const one of handled)
    if (one.sent === undefined)
      one.timer = timers.get(messageKey(one))?.findLast(({ order }) => order < one.order)
}

function keyOf({ to, name, caller, key }: Sent): string {
  return `${to} ${name} ${caller} ${key}`
}

/** Gives each handled message the latest equal one that was sent before it. No id travels with a message. */
export function linkToSenders({ sent, handled }: Pick<Recording, 'sent' | 'handled'>): void {
  const direct = sent.filter((one) => ['tell', 'reliable', 'ask'].includes(one.kind) && hasLeft(one))
  const byContent = Map.groupBy(direct, ({ name, digest }) => `${name} ${digest}`)
  const taken = new Set<Sent>()
  // A repetition with the same key gets the stored reply, and reaches no handler.
  const usedKeys = new Set<string>()
  // A pool hands its messages to workers below its own path.
  const reaches = (one: Sent, { to, order }: Handled): boolean =>
    one.order < order && `${to}/`.startsWith(`${one.to}/`)
  for (const one of handled) {
    const equal = (byContent.get(`${one.name} ${one.digest}`) ?? []).filter((other) => reaches(other, one))
    const own = equal.filter(({ from, parent, caller }) =>
      one.from === undefined ? !parent && caller === one.caller : from === one.from,
    )
    const candidates = own.length > 0 ? own : equal
    const open = candidates.filter((other) => !taken.has(other) && !usedKeys.has(keyOf(other)))
    // An ask that was answered was certainly handled.
    one.sent =
      open.find(({ kind, isAnswered }) => kind === 'ask' && isAnswered) ?? open.at(-1) ?? candidates.at(-1)
    if (one.sent !== undefined && one.outcome === 'refused') one.sent.isAnswered = true
    if (one.sent === undefined || one.isLost || one.outcome === 'running') continue
    taken.add(one.sent)
    if (one.sent.key !== undefined && one.actor !== 'volatile' && tookEffect(one))
      usedKeys.add(keyOf(one.sent))
  }
}
