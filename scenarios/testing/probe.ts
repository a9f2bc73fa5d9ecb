// A test probe: an actor whose messages a test consumes and asserts on.
import { suspended } from '../../runtime/cell/cell-flags.ts'
import { defineActor } from '../../runtime/definitions/definition.ts'
import { Fault } from '../../runtime/faults/fault.ts'
import { admitOffers } from '../../runtime/messaging/offer.ts'
import { drop } from '../../runtime/messaging/router.ts'
import { spawnNow } from '../../runtime/lifecycle/spawn.ts'
import { timeoutMsDefault } from '../../runtime/protocol/ask-timeout.ts'
import { describeMessage } from './message-text.ts'
import { isSamePayload } from './payload-equality.ts'
import { TakenMessage } from './taken-message.ts'
import { isControl } from '../../runtime/protocol/call-message.ts'
import type { AnyProtocol, Protocol, Ref } from '../../runtime/definitions/actor.ts'
import type { Cell } from '../../runtime/cell/cell.ts'
import type { FaultCode } from '../../runtime/faults/fault.ts'
import type { Exit, ExitCause } from '../../runtime/protocol/exit.ts'
import type { ManualClock } from './manual-clock.ts'
import type { ProbeMessage } from './taken-message.ts'

/** The mailbox capacity of a probe. */
export const probeMessagesMax = 10_000
/** Messages and exits listed in a failed expectation. */
const seenMax = 10

export interface ExpectOptions {
  /** Timeout in virtual milliseconds, at least 0. */
  readonly withinMs?: number
}

/**
 * Expectations advance the node's clock until they are met, and never sleep. They consume messages in arrival
 * order.
 */
export class Probe<P extends Protocol = AnyProtocol> {
  /** To be given to other actors. */
  readonly ref: Ref<P>
  readonly #clock: ManualClock
  readonly #cell: Cell
  readonly #downs: { readonly path: string; readonly exit: Exit }[] = []
  readonly #watched = new Set<string>()
  /** Asks consumed but not yet answered. */
  readonly #taken = new Set<TakenMessage>()

  /** Made by `node.probe()`. */
  constructor(clock: ManualClock, guardian: Cell, name: string | undefined) {
    const definition = defineActor('probe', {
      on: {},
      mailbox: { messagesMax: probeMessagesMax },
      child: { restart: 'temporary' },
      down: (_self, ref, exit) => void this.#downs.push({ path: ref.path, exit }),
    })
    const ref = spawnNow(guardian, { definition, options: name, args: [] })
    this.#clock = clock
    // Spawned just now, with no hook that could have ended it.
    this.#cell = ref.cell as Cell
    this.#cell.flags |= suspended
    // A probe accepts any message.
    this.ref = ref as unknown as Ref<P>
  }

  /**
   * Waits for the next message, which must be the one expected.
   * @param name any message if left out
   * @param payload compared in depth, refs by their path; any payload if undefined
   * @param options `withinMs`, default 5,000
   * @returns the message, taken out
   * @throws {Fault} `message-missing` none came in time
   * @throws {Fault} `message-unexpected` the next one is another; says which
   */
  async expectMessage<K extends keyof P & string>(
    name?: K,
    payload?: Parameters<P[K]>[0],
    options?: ExpectOptions,
  ): Promise<ProbeMessage<K, Parameters<P[K]>[0], Awaited<ReturnType<P[K]>>>> {
    const withinMs = options?.withinMs ?? timeoutMsDefault
    const message = await this.#waitFor(withinMs, () => this.#take())
    const wanted = describeMessage(name, payload)
    if (message === undefined) {
      throw this.#fault(
        'message-missing',
        `Cannot find ${wanted} at "${this.ref.path}": none arrived within ${withinMs} ms`,
      )
    }
    const isWanted =
      (name === undefined || message.name === name) &&
      (payload === undefined || isSamePayload(message.payload, payload))
    // The name has been compared; the sender's ref and the handler table keep to the protocol's types.
    if (isWanted) return message as unknown as ProbeMessage<K, Parameters<P[K]>[0], Awaited<ReturnType<P[K]>>>
    throw this.#fault(
      'message-unexpected',
      `Cannot find ${wanted} at "${this.ref.path}": the next is ${describeMessage(message.name, message.payload, message.from)}`,
    )
  }

  /**
   * Expects that there is no message.
   * @param options `withinMs`, default 0: only what comes without any time passing
   * @throws {Fault} `message-unexpected` there is one; says which
   */
  async expectNoMessage(options?: ExpectOptions): Promise<void> {
    const message = await this.#waitFor(options?.withinMs ?? 0, () => this.#take())
    if (message === undefined) return
    throw this.#fault(
      'message-unexpected',
      `Expected no message at "${this.ref.path}": there is ${describeMessage(message.name, message.payload, message.from)}`,
    )
  }

  /** Watches an actor, so that a later `expectDown` sees its exit. @throws {Fault} `ref-invalid` */
  watch(ref: Ref): void {
    this.#watched.add(ref.path)
    this.#cell.self?.watch(ref)
  }

  /**
   * Waits for an actor to terminate, watching it first if necessary.
   * @param cause the expected cause; any if omitted
   * @param options `withinMs`, default 5,000
   * @returns the exit, with the fault if the actor failed
   * @throws {Fault} `down-missing` on timeout
   * @throws {Fault} `down-unexpected` if the cause differs
   */
  async expectDown(ref: Ref, cause?: ExitCause, options?: ExpectOptions): Promise<Exit> {
    const { path } = ref
    const withinMs = options?.withinMs ?? timeoutMsDefault
    if (!this.#watched.has(path)) this.watch(ref)
    const exit = await this.#waitFor(withinMs, () => this.#takeDown(path))
    const attempt = `Cannot find "${path}" ${cause === undefined ? 'ended' : `ended by "${cause}"`}`
    if (exit === undefined)
      throw this.#fault('down-missing', `${attempt}: still running after ${withinMs} ms`)
    if (cause === undefined || exit.cause === cause) return exit
    const fault = exit.fault === undefined ? '' : `, ${exit.fault.code}: ${exit.fault.message}`
    throw this.#fault('down-unexpected', `${attempt}: it ended by "${exit.cause}"${fault}`)
  }

  /** Refuses the asks that the test has taken and not answered; called when the node stops. */
  release(): void {
    for (const message of this.#taken) message.abandon()
    this.#taken.clear()
  }

  /** Advances the clock only until `take` returns a value. */
  async #waitFor<T>(withinMs: number, take: () => T | undefined): Promise<T | undefined> {
    const clock = this.#clock
    const lastMs = clock.now() + withinMs
    await clock.settle()
    for (;;) {
      const found = take()
      if (found !== undefined) return found
      const nextMs = clock.nextAlarmMs
      if (nextMs > lastMs) break
      await clock.advance(Math.max(0, nextMs - clock.now()))
    }
    await clock.advance(Math.max(0, lastMs - clock.now()))
    return undefined
  }

  /** A consumed message counts as handled; an abandoned ask becomes a dead letter. */
  #take(): TakenMessage | undefined {
    const cell = this.#cell
    for (let envelope = cell.mailbox.shift(); envelope !== undefined; envelope = cell.mailbox.shift()) {
      if (envelope.origin?.wanted === false) {
        drop(cell, envelope, 'message-unwanted')
        continue
      }
      cell.handled++
      admitOffers(cell)
      if (isControl(envelope.name)) continue
      const message = new TakenMessage(cell.host, envelope, (answered) => this.#taken.delete(answered))
      if (message.isAsk) this.#taken.add(message)
      return message
    }
    return undefined
  }

  #takeDown(path: string): Exit | undefined {
    const index = this.#downs.findIndex((down) => down.path === path)
    if (index < 0) return undefined
    this.#watched.delete(path)
    return this.#downs.splice(index, 1)[0]?.exit
  }

  #fault(code: FaultCode, message: string): Fault {
    const waiting = this.#cell.mailbox.peek(seenMax)
    const dead = this.#cell.host.deadLetters.list().slice(-seenMax)
    return new Fault(code, message, {
      hint: 'See the details of this fault for the queued messages, exits and dead letters.',
      details: {
        waiting: waiting.map((envelope) => describeMessage(envelope.name, envelope.payload)),
        downs: this.#downs.slice(0, seenMax).map(({ path, exit }) => `${path}: ${exit.cause}`),
        deadLetters: dead.map(
          ({ reason, envelope }) => `${reason}: "${envelope.name}" to "${envelope.to.path}"`,
        ),
      },
    })
  }
}
