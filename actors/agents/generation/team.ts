// Workflow steps that give agents tasks, deliver their messages and record progress.
import { Fault } from 'troupe'
import { runAgent } from '../agent/define-agent.ts'
import { withoutReasoning } from './answers.ts'
import { generationRecord } from './record.ts'
import { roleNames, roles } from './roles.ts'
import type { Flow, StepContext } from 'troupe'
import type { Generation, GenerationRequest } from './record.ts'
import type { Role } from './roles.ts'

const retry = {
  attemptsMax: 6,
  delayMs: 1_000,
  factor: 1.5,
  when: ({ code }: { code: string }) => !code.endsWith('-invalid'),
}

type Recipients = 'all' | readonly Role[]

/** Rebuilt by replay after a crash, so its counters give the same ids again. */
export class Team {
  readonly #flow: Flow
  readonly #input: GenerationRequest
  #count = 0
  #spentUsd = 0

  constructor(flow: Flow, input: GenerationRequest) {
    this.#flow = flow
    this.#input = input
  }

  step<T>(name: string, run: (context: StepContext) => Promise<T>): Promise<T> {
    return this.#flow.step(name, run, { retry })
  }

  /** Runs a task and sends the answer to the recipients. */
  async ask(role: Role, to: Recipients, prompt: string, image?: string): Promise<string> {
    const { project, source, model, spendUsd } = this.#input
    const task = {
      id: String(++this.#count),
      prompt,
      image,
      model,
      context: { project, source },
      spendUsdMax: spendUsd - this.#spentUsd,
    }
    const result = await this.step(role, async ({ entity, signal }) => {
      const { transcript, ...run } = await runAgent(entity(roles[role], this.#flow.id), task, { signal })
      return {
        ...run,
        tools: transcript.flatMap((message) => message.tool_calls ?? []).map((call) => call.function.name),
      }
    })
    this.#spentUsd += result.spentUsd
    if (result.fault) throw Fault.from(result.fault)
    const answer = withoutReasoning(result.answer)
    await this.send(role, to, answer, result.tools)
    return answer
  }

  async send(from: string, to: Recipients, text: string, tools: string[] = []): Promise<void> {
    const note = { id: String(++this.#count), from, text }
    const recipients = (to === 'all' ? roleNames : to).filter((role) => role !== from)
    await this.step('send', async ({ entity }) => {
      await entity(generationRecord, this.#flow.id).ask('change', {
        from: ['running'],
        set: { spentUsd: this.#spentUsd },
        message: { ...note, to: [to].flat(), tools },
      })
      await Promise.all(recipients.map((role) => entity(roles[role], this.#flow.id).ask('remember', note)))
    })
  }

  async finish(result: Partial<Generation>): Promise<void> {
    const set = { ...result, spentUsd: this.#spentUsd }
    await this.step('finish', ({ entity }) =>
      entity(generationRecord, this.#flow.id).ask('change', { from: ['running'], set }),
    )
  }
}
