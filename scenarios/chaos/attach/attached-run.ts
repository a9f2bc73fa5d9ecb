// Injects faults into an existing cluster through guest actors on opted-in nodes, and checks recovery.
import { nodeLatencies } from '../../../node/commands/admin/statistics/latencies.ts'
import { queryNodes } from '../../../node/commands/admin/statistics/node-query.ts'
import { AppFailures } from './app-failures.ts'
import { broken, kept } from '../../testing/checkers/verdict.ts'
import { Fault } from '../../../runtime/faults/fault.ts'
import { guest, hasOptedIn, optInHint } from './guest.ts'
import { inOrder } from '../../testing/history/run-log.ts'
import { judgeRun } from '../../testing/judge-run.ts'
import { machineMs } from '../members/machine-clock.ts'
import { pause } from '../../../runtime/time/pause.ts'
import type { Clock } from '../../../runtime/contracts/clock.ts'
import type { DoneStep } from '../chaos-run.ts'
import type { Judgement } from '../../testing/judge-run.ts'
import type { Node } from '../../../node/node.ts'
import type { NodeLatencies } from '../../../node/commands/admin/statistics/statistics.ts'
import type { Random } from '../../../runtime/contracts/random.ts'
import type { RefOf } from '../../../runtime/definitions/actor.ts'
import type { RunEvent, RunLine, RunLog } from '../../testing/history/run-log.ts'

/** Faults that an actor can inject from inside its process. */
export const attachedFaults = ['die', 'stall', 'hog'] as const
/** Ping interval per guest. */
const pingIntervalMs = 100
const askMs = 2_000
const calmMs = 1_000
const faultMs = [500, 4_000] as const

export interface AttachedOptions {
  /** The run's own cluster node. */
  readonly node: Node
  readonly clock: Clock
  readonly random: Random
  readonly faults: readonly (typeof attachedFaults)[number][]
  readonly lastsMs: number
  /** Recovery timeout after each fault, including the restart of a killed process. */
  readonly healMs: number
  readonly signal: AbortSignal
  progress?(doneMs: number, allMs: number): void
}

export interface AttachedOutcome {
  readonly log: RunLog
  readonly done: readonly DoneStep[]
  readonly judgements: readonly Judgement[]
  readonly nodes: readonly string[]
}

/** @throws {Fault} `chaos-refused` and those of `spawn` */
export async function runAttached(options: AttachedOptions): Promise<AttachedOutcome> {
  return await new AttachedRun(options).run()
}

class AttachedRun {
  readonly #options: AttachedOptions
  readonly #guests = new Map<string, RefOf<typeof guest>>()
  readonly #lastReplyMs = new Map<string, number>()
  readonly #lines: RunLine[] = []
  readonly #done: DoneStep[] = []
  #isOver = false

  constructor(options: AttachedOptions) {
    this.#options = options
  }

  async run(): Promise<AttachedOutcome> {
    const { lastsMs, signal, progress } = this.#options
    const names = this.#optedInNodes()
    if (names.length === 0) throw refused()
    const run = Math.round(machineMs())
    for (const name of names) {
      const options = {
        name: `chaos-guest-${run}-${name}`,
        place: { node: name },
        // After a failover the guest would inject faults into the wrong node, possibly the run's own.
        onNodeLoss: 'wait',
      } as const
      this.#guests.set(name, await this.#options.node.spawn(guest, options))
    }
    const pings = [...this.#guests].map(([name, ref]) => this.#ping(name, ref))
    const failures = new AppFailures(await this.#readCounters())
    const startedMs = machineMs()
    let trouble: string | undefined
    while (trouble === undefined && !signal.aborted && machineMs() - startedMs < lastsMs) {
      progress?.(machineMs() - startedMs, lastsMs)
      trouble = await this.#injectFault(names, failures)
    }
    this.#isOver = true
    await Promise.all(pings)
    for (const ref of this.#guests.values()) ref.stop()
    const log = inOrder(this.#lines)
    return {
      log,
      done: this.#done,
      judgements: [...judgeRun(log, { askTickMs: askMs }), this.#healed(trouble), ...failures.judge()],
      nodes: names,
    }
  }

  /** Members that opted in by loading the guest module. */
  #optedInNodes(): string[] {
    const { cluster } = this.#options.node
    const members = [...(cluster?.facts.members() ?? [])]
    return members
      .filter((member) => member.number !== cluster?.member && hasOptedIn(member))
      .map(({ name }) => name)
  }

  /** @returns the remaining problems if recovery timed out */
  async #injectFault(names: readonly string[], failures: AppFailures): Promise<string | undefined> {
    const { faults, random, healMs } = this.#options
    const fault = faults[random.integer(faults.length)] ?? 'stall'
    const victim = names[random.integer(names.length)] ?? ''
    const [min, max] = faultMs
    const lastsMs = min + random.integer(max - min)
    const number = this.#done.length + 1
    const line = { type: 'fault', number, fault, on: [victim] } as const
    const beganMs = machineMs()
    this.#note({ ...line, phase: 'begin' })
    const ref = this.#guests.get(victim)
    if (fault === 'die') ref?.tell('die')
    else ref?.tell(fault, lastsMs)
    await pause(this.#options.clock, lastsMs)
    this.#note({ ...line, phase: 'end' })
    const endedMs = machineMs()
    let lacks = this.#healthProblems(names, endedMs)
    while (lacks.length > 0 && machineMs() - endedMs < healMs) {
      await pause(this.#options.clock, pingIntervalMs)
      lacks = this.#healthProblems(names, endedMs)
    }
    const trouble = lacks.length === 0 ? undefined : `after "${fault}" on ${victim}: ${lacks.join('; ')}`
    // An operation must get the chance to succeed between two faults.
    await pause(this.#options.clock, calmMs)
    failures.add(await this.#readCounters())
    this.#done.push({
      atMs: beganMs,
      fault,
      on: victim,
      lastsMs,
      number,
      victims: [victim],
      hasBegun: true,
      appFailures: failures.takeRecent(),
      ...(trouble && { trouble }),
    })
    return trouble
  }

  async #readCounters(): Promise<NodeLatencies[]> {
    return (await queryNodes(this.#options.node, nodeLatencies, null)).flatMap(({ data }) => data ?? [])
  }

  #healthProblems(names: readonly string[], sinceMs: number): string[] {
    const { cluster } = this.#options.node
    const up = new Set(
      [...(cluster?.facts.members() ?? [])].flatMap((one) => (one.status === 'up' ? [one.name] : [])),
    )
    return [
      ...names.filter((name) => !up.has(name)).map((name) => `${name} is not up`),
      ...names
        .filter((name) => (this.#lastReplyMs.get(name) ?? 0) < sinceMs)
        .map((name) => `the guest of ${name} does not answer`),
    ]
  }

  /** Pings are sequential, so alternating replies from two incarnations prove that they overlapped. */
  async #ping(name: string, ref: RefOf<typeof guest>): Promise<void> {
    for (let seq = 1; !this.#isOver; seq++) {
      const id = `${name} ${seq}`
      this.#note({ type: 'sent', id, from: 'run', to: ref.path, seq })
      this.#note({ type: 'asked', id, atMs: machineMs(), timeoutMs: askMs })
      try {
        const { id: echo, life } = await ref.ask('greet', id, { timeoutMs: askMs })
        this.#note({ type: 'received', id, by: ref.path, life })
        this.#note({ type: 'handled', id, by: ref.path, life })
        this.#note({ type: 'answered', id, atMs: machineMs(), how: 'reply', echo })
        this.#lastReplyMs.set(name, machineMs())
      } catch (error) {
        const isExpired = Fault.is(error) && error.code === 'ask-expired'
        this.#note({ type: 'answered', id, atMs: machineMs(), how: isExpired ? 'expired' : 'fault' })
      }
      await pause(this.#options.clock, pingIntervalMs)
    }
  }

  #note(event: RunEvent): void {
    this.#lines.push({ atMs: machineMs(), node: 'run', ...event })
  }

  #healed(trouble: string | undefined): Judgement {
    const verdict = trouble === undefined ? kept(this.#done.length, 'recoveries') : broken(trouble)
    return {
      guarantee: 'N1',
      checker: 'C-HEALED',
      title: 'all nodes recover after each fault',
      verdict,
    }
  }
}

function refused(): Fault {
  return new Fault('chaos-refused', 'Cannot inject faults: no node of the cluster has opted in', {
    hint: optInHint,
  })
}
