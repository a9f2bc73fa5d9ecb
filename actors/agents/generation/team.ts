// Workflow steps that give agents tasks, deliver their messages and record progress.
import { Fault } from 'troupe'
import { followTask } from '../agent/run-agent.ts'
import { withoutReasoning } from './answers.ts'
import { generationRecord } from './record.ts'
import { roleNames, roles } from './roles.ts'
import type { Flow, StepContext } from 'troupe'
import type { AgentTask } from '../agent/types.ts'
import type { AnswerFormat } from './answers.ts'
import type { Generation, GenerationRequest } from './record.ts'
import type { Role } from './roles.ts'

/** Model requests and checks have their own limits. Without a timeout, a slow but healthy step would be listed as hung. */
const stepTimeoutMs = 86_400_000

const retry = {
  attemptsMax: 6,
  delayMs: 1_000,
  factor: 1.5,
  when: ({ code }: { code: string }) => !/-(invalid|missing)$/.test(code),
}

export type Recipients = 'all' | readonly Role[]

type TaskFields = Pick<AgentTask, 'prompt' | 'image' | 'schema' | 'preamble' | 'usesMemory' | 'temperature'>

export interface Answer {
  readonly text: string
  readonly isTruncated: boolean
  readonly tools: string[]
}

/** Rebuilt by replay after a crash, so its counters give the same ids again. */
export class Team {
  readonly #flow: Flow
  readonly #input: GenerationRequest
  #count = 0
  #spentUsd = 0
  #isConstrained = true
  #offersTools = true

  constructor(flow: Flow, input: GenerationRequest) {
    this.#flow = flow
    this.#input = input
  }

  /** The refusal that led to this says nothing about temperatures and schemas, so those are tried again. */
  withdrawTools(): void {
    this.#offersTools = false
    this.#isConstrained = true
  }

  step<T>(name: string, run: (context: StepContext) => Promise<T>): Promise<T> {
    return this.#flow.step(name, run, { retry, timeoutMs: stepTimeoutMs })
  }

  /** A step that shows the user who is working. */
  work<T>(name: string, run: (context: StepContext) => Promise<T>): Promise<T> {
    return this.step(name, async (context) => {
      await context
        .entity(generationRecord, this.#flow.id)
        .ask('change', { from: ['running'], set: { working: name, waitingFor: undefined } })
      return run(context)
    })
  }

  /** Runs a task and sends the answer to the recipients. */
  async ask(role: Role, to: Recipients, prompt: string, image?: string): Promise<Answer> {
    const answer = await this.#run(role, { prompt, image })
    await this.send(role, to, answer.text, answer.tools)
    return answer
  }

  /**
   * Asks again with structured output if the answer cannot be read. The first attempt is plain text,
   * because it can use tools and not every provider has structured output.
   */
  async askFor<T>(
    role: Role,
    to: Recipients,
    prompt: string,
    format: AnswerFormat<T>,
  ): Promise<T | undefined> {
    const first = await this.#run(role, { prompt })
    let { text } = first
    if (format.read(text) === undefined) {
      try {
        text = (await this.#run(role, { prompt: format.instruction, schema: format.schema })).text
      } catch (error) {
        if (!Fault.is(error) || error.code !== 'model-request-rejected') throw error
        text = (await this.#run(role, { prompt: format.instruction })).text
      }
    }
    await this.send(role, to, text, first.tools)
    return format.read(text)
  }

  /**
   * Runs a task without memory, at temperature 0, and shows the answer only to the user. If the provider rejects the
   * temperature or the schema, this task and the later ones go without them.
   */
  async askAlone(role: Role, { schema, ...fields }: TaskFields): Promise<Answer> {
    const plain = { ...fields, usesMemory: false }
    let answer: Answer | undefined
    try {
      if (this.#isConstrained) answer = await this.#run(role, { ...plain, schema, temperature: 0 })
    } catch (error) {
      if (!Fault.is(error) || error.code !== 'model-request-rejected') throw error
      this.#isConstrained = false
    }
    answer ??= await this.#run(role, plain)
    await this.send(role, [], answer.text, answer.tools)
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

  async #run(role: Role, fields: TaskFields): Promise<Answer> {
    const {
      project,
      source,
      sources,
      reads,
      explores,
      isReport,
      sharesNoValues,
      model,
      spendUsd,
      outputTokens,
    } = this.#input
    const task = {
      ...fields,
      id: String(++this.#count),
      model,
      context: {
        project,
        source,
        ...(sources && { sources, reads, explores, isReport }),
        ...((sharesNoValues === true || !this.#offersTools) && { explores: false }),
      },
      spendUsdMax: spendUsd - this.#spentUsd,
      outputTokensMax: outputTokens,
    }
    const result = await this.work(role, async ({ entity, signal }) => {
      const agent = entity(roles[role], this.#flow.id)
      let shown: string | undefined
      const { transcript, ...run } = await followTask(agent, task, signal, async ({ waitingFor }) => {
        if (waitingFor?.message === shown) return
        shown = waitingFor?.message
        await entity(generationRecord, this.#flow.id).ask('change', {
          from: ['running'],
          set: { waitingFor: shown },
        })
      })
      // A person is waiting, so the request fails with the cause of a pause.
      if (run.status === 'paused') await agent.ask('cancel')
      const content = transcript.at(-1)?.content
      // The answer formats decide what is readable, and an unreadable vote is an abstention.
      const isUnchecked = run.fault?.code === 'agent-result-invalid' && typeof content === 'string'
      return {
        ...run,
        fault: run.fault ?? run.waitingFor,
        ...(isUnchecked && { answer: content, fault: undefined }),
        tools: transcript.flatMap((message) => message.tool_calls ?? []).map((call) => call.function.name),
      }
    })
    this.#spentUsd += result.spentUsd
    if (result.fault) throw Fault.from(result.fault)
    return {
      text: withoutReasoning(result.answer),
      isTruncated: result.isTruncated === true,
      tools: result.tools,
    }
  }
}
