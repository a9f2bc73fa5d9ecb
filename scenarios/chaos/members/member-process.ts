// The controller's handle on one node process.
import { upgradedVariable } from './member-log.ts'
import { programArgs } from './program-args.ts'
import type { ChildProcessWithoutNullStreams } from 'node:child_process'
import type { MemberRequest, MemberPlan } from './member.ts'
import type { Testbed } from '../hosts/testbed.ts'
import type { MemberLine, Status } from './member-line.ts'
import type { RunLine } from '../../testing/history/run-log.ts'

/** Length of the retained stderr tail. */
const stderrTailLength = 4_000

export class MemberProcess {
  readonly name: string
  readonly host: number
  /** Its part of the run's log. */
  readonly lines: RunLine[] = []
  readonly ended: Promise<void>
  /** The last reported status. */
  status: Status | undefined = undefined
  peer = ''
  isOver = false
  /** Whether the run has killed or stopped the process. */
  isExitExpected = false
  readonly #child: ChildProcessWithoutNullStreams
  readonly #answers = new Map<number, PromiseWithResolvers<unknown>>()
  readonly #onOutput: () => void
  #lastRequest = 0
  #rest = ''
  #stderr = ''

  /** @param heard called after each chunk of output */
  constructor(testbed: Testbed, host: number, plan: MemberPlan, heard: () => void) {
    this.name = plan.name
    this.host = host
    this.#onOutput = heard
    this.#child = testbed.run(host, [...programArgs('member'), JSON.stringify(plan)], {
      // An app may read its settings from the environment.
      ...(plan.workload && (process.env as Record<string, string>)),
      ...(plan.isUpgraded === true && { [upgradedVariable]: 'yes' }),
    })
    this.#child.stdout.setEncoding('utf8').on('data', (text: string) => this.#take(text))
    this.#child.stderr.setEncoding('utf8').on('data', (text: string) => {
      this.#stderr = (this.#stderr + text).slice(-stderrTailLength)
    })
    this.#child.stdin.on('error', () => {})
    this.ended = new Promise((resolve) => {
      this.#child.on('close', () => {
        this.isOver = true
        for (const answer of this.#answers.values())
          answer.reject(new Error(`${this.name} has exited: ${this.stderr}`))
        this.#onOutput()
        resolve()
      })
    })
  }

  /** The connection type: `direct` or `relayed`. */
  connectionTypeTo({ peer }: MemberProcess): string | undefined {
    return this.#streamTo(peer)?.[1]
  }

  /** The relay in use for this peer. */
  relayTo({ peer }: MemberProcess, relays: readonly MemberProcess[]): MemberProcess | undefined {
    const address = this.#streamTo(peer)?.[2] ?? ''
    return relays.find((relay) => address.includes(`/p2p/${relay.peer}/p2p-circuit`))
  }

  get pid(): number {
    return this.#child.pid ?? 0
  }

  get isUp(): boolean {
    return this.peer !== ''
  }

  get stderr(): string {
    return this.#stderr
  }

  async ask(order: MemberRequest): Promise<unknown> {
    if (this.isOver) throw new Error(`${this.name} has exited: ${this.stderr}`)
    if (order.do === 'stop') this.isExitExpected = true
    const number = ++this.#lastRequest
    const answer = Promise.withResolvers<unknown>()
    this.#answers.set(number, answer)
    this.#child.stdin.write(`${JSON.stringify({ ...order, number })}\n`)
    return await answer.promise
  }

  signal(signal: NodeJS.Signals): void {
    this.#child.kill(signal)
  }

  async kill(): Promise<void> {
    this.isExitExpected = true
    this.signal('SIGKILL')
    await this.ended
  }

  #streamTo(peer: string): Status['ways'][number] | undefined {
    return this.status?.ways.find(([one]) => one === peer)
  }

  #take(text: string): void {
    const lines = (this.#rest + text).split('\n')
    this.#rest = lines.pop() ?? ''
    // An app's logger may write JSON here too.
    for (const line of lines)
      if (line.startsWith('{"atMs":')) this.#handleLine(JSON.parse(line) as MemberLine)
    this.#onOutput()
  }

  #handleLine(line: MemberLine): void {
    if (line.type === 'answer') {
      const answer = this.#answers.get(line.number)
      this.#answers.delete(line.number)
      if (line.failure === undefined) answer?.resolve(line.value)
      else answer?.reject(new Error(`${this.name}: ${line.failure}`))
      return
    }
    if (line.type === 'status') this.status = line
    else if (line.type === 'up') this.peer = line.peer
    else this.lines.push(line)
  }
}
