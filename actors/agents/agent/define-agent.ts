// Defines durable agents. Each model or tool call runs as a background task, and is persisted before the next starts.
import { inspect } from 'node:util'
import { Fault, defineActor } from 'troupe'
import { knownPrompt, pageOf, sizeOf, turnsToArchive } from './archive.ts'
import { checkSpec } from './check-spec.ts'
import { cancelled, childOf } from './child.ts'
import {
  checkTexts,
  invalid,
  readBody,
  readDecision,
  readDisplay,
  readMessage,
  readReplaces,
} from './input.ts'
import { recall, recallTool } from './recall.ts'
import { replacementOf, turnsFrom } from './replace.ts'
import {
  activeEntry,
  agentEvents,
  agentTasksMax,
  answerOf,
  fingerprint,
  isUnfinished,
  pendingCall,
  turnsOf,
} from './state.ts'
import { performStep } from './step.ts'
import { Toolbox } from './toolbox.ts'
import { UploadCache } from './upload-cache.ts'
import { readFile, readPart, readUpload, storeAttachments, uploadedLength } from './uploads.ts'
import { forCustomer, listingOf, summaryOf, viewOf } from './view.ts'
import type { Definition, Ref, Self, TaskDone, TaskFailed } from 'troupe'
import type { ChildTool } from './child.ts'
import type { AgentState, Entry, Pause, Step, StoredTask } from './state.ts'
import type { Progress } from './step.ts'
import type {
  AgentDecision,
  AgentFilePart,
  AgentMessage,
  AgentNote,
  AgentRun,
  AgentSpec,
  AgentSummary,
  AgentTask,
  AgentText,
  AgentView,
  Tool,
  WatchedTurn,
} from './types.ts'

/** Characters of JSON in the turns that an agent has not archived, after which it takes no new one. */
const conversationLengthMax = 6_000_000
/** A durable timer at this interval activates an interrupted agent, even if it receives no message. */
const resumeMs = 5_000

/** The handlers check their payloads themselves, and refuse with `agent-invalid`. */
const checkedByHandler = {
  '~standard': { version: 1, vendor: 'troupe', validate: (value: unknown) => ({ value }) },
} as const

type Page = { before?: string | undefined }

interface AgentHandlers<C> {
  start(self: Self, task: AgentTask<C>): AgentRun
  send(self: Self, message: AgentMessage): void
  attach(self: Self, part: AgentFilePart): void
  status(self: Self, id: string): AgentRun | undefined
  view(self: Self, page?: Page): AgentView
  history(self: Self, page?: Page & { file?: string }): AgentView<WatchedTurn>
  decide(self: Self, decision: AgentDecision): void
  retry(self: Self): void
  remember(self: Self, note: AgentNote): void
  cancel(self: Self): void
}

export type Agent<C = unknown, N extends string = string, Fields = unknown> = Definition<
  [key: string],
  unknown,
  AgentHandlers<C>,
  unknown,
  AgentSummary & Fields,
  N,
  AgentView<WatchedTurn>,
  { streamed: AgentText }
>

/** By name, for the commands that list conversations. */
export const definedAgents: Map<string, Agent> = new Map()

interface AgentSelf extends Pick<
  Self,
  'ref' | 'lookup' | 'entity' | 'node' | 'path' | 'task' | 'after' | 'log'
> {
  readonly state: AgentState & { key: string }
  readonly resources: { toolbox: Toolbox; uploads: UploadCache; running: { step: string } }
}

const unfinished = ({ tasks }: AgentState) => [...tasks.values()].filter(isUnfinished)
const stepOf = ({ task, run }: Entry) => `${task.id}/${run.transcript.length}`
const callerOf = ({ metadata }: Pick<Self, 'metadata'>) => metadata['caller']?.toString()

/** A task that is queued behind a paused one reports that pause, so that its caller does not wait without a cause. */
function runOf(state: AgentState, id: string): AgentRun | undefined {
  const run = structuredClone(state.tasks.get(id)?.run)
  if (run) run.answer ||= answerOf(run)
  const { status, waitingFor } = activeEntry(state)?.run ?? {}
  return run?.status === 'running' && status === 'paused' && waitingFor ? { ...run, status, waitingFor } : run
}

/** Nothing runs behind a paused task. */
function current(state: AgentState) {
  const entry = activeEntry(state)
  if (entry?.run.status !== 'running') return undefined
  return { ...entry, step: stepOf(entry) }
}

/** Set before the event that starts work, so that no crash leaves work without a timer. */
function setResumeTimer(self: Pick<Self, 'after'>): void {
  self.after(resumeMs, 'resume', undefined, { durable: true, key: 'resume' })
}

/** A child asks before each step, because its parent's `cancel` can be lost, or arrive before the task. */
async function checkParent(self: AgentSelf, parent: NonNullable<StoredTask['parent']>, signal: AbortSignal) {
  const agent = definedAgents.get(parent.agent)
  const run = agent && (await self.entity(agent, parent.key).ask('status', parent.id, { retry: { signal } }))
  const hasEnded = run?.status !== 'running' && run?.status !== 'paused'
  if (parent.mayOutlast ? run?.fault?.code === 'agent-cancelled' : hasEnded) throw cancelled()
}

/** A cancelled child returns no result that could carry its cost. */
function chargeParent(self: AgentSelf, { parent }: StoredTask, costUsd: number): void {
  const agent = parent && definedAgents.get(parent.agent)
  if (parent === undefined || agent === undefined || costUsd === 0) return
  const ref = self.entity(agent, parent.key) as unknown as Ref<{
    charge(cost: { id: string; costUsd: number }): void
  }>
  ref.tell('charge', { id: parent.id, costUsd })
}

/**
 * Defines an entity type whose entities work on tasks and turns one at a time. Their nodes must run the gateway app.
 * @throws {Fault} `agent-invalid`
 */
export function defineAgent<C = undefined, const N extends string = string, Body = unknown, Fields = unknown>(
  name: N,
  spec: AgentSpec<C, Body, Fields>,
): Agent<C, N, Fields> {
  checkSpec(spec)
  checkTexts({ instructions: spec.instructions })
  if (spec.recalls && spec.tools?.['recall'])
    throw invalid('two tools are named "recall"', 'Rename your tool.')
  const tools = { ...spec.tools, ...(spec.recalls && { recall: recallTool }) }

  /** Stops the model call, tool or child agent that the first unfinished task is waiting for. */
  function interrupt(self: AgentSelf & Pick<Self, 'cancel'>): void {
    self.cancel('step')
    self.resources.running.step = ''
    const entry = activeEntry(self.state)
    const call = entry && pendingCall(entry.run)
    if (call) childOf(spec, call.function.name, self, `${self.path}/${stepOf(entry)}`)?.tell('cancel')
  }

  function advance(self: AgentSelf): void {
    const next = current(self.state)
    const { running, toolbox, uploads } = self.resources
    if (next === undefined || next.step === running.step) return
    running.step = next.step
    const { digest, archive } = self.state
    const { id, isTurn, caller } = next.task
    const turns = isTurn ? turnsOf(self.state) : []
    const input = {
      ...structuredClone(next),
      spec,
      toolbox,
      uploads,
      address: { agent: name, key: self.state.key },
      logBug: (tool: string, error: unknown) =>
        self.log.error(`The tool "${tool}" threw ${error instanceof Error ? error.stack : inspect(error)}`),
      digest: isTurn ? digest : undefined,
      unknownCalls: self.state.unknownCalls && { ...self.state.unknownCalls },
      earlier: turns.slice((digest?.turns ?? 0) - (archive?.turns ?? 0), turns.findIndex(isUnfinished)),
      memory: next.task.usesMemory === false ? [] : [...self.state.memory],
    }
    const context = { self, caller, context: input.task.context, idempotencyKey: `${self.path}/${next.step}` }
    const ref = self.ref as unknown as Ref<{
      stepProgress(progress: Progress & { step: string }): void
      charge(cost: { id: string; costUsd: number }): void
    }>
    const charge = (costUsd: number) => ref.tell('charge', { id, costUsd })
    self.task(
      async (signal) => {
        if (input.task.parent) await checkParent(self, input.task.parent, signal)
        const report = (progress: Progress) =>
          ref.ask('stepProgress', { ...progress, step: next.step }, { timeoutMs: 600_000, signal })
        return performStep({ ...input, report, charge }, { ...context, signal })
      },
      { key: 'step', done: 'stepDone', failed: 'stepFailed', context: next.step },
    )
  }

  function admit(self: AgentSelf, task: StoredTask): StoredTask {
    checkTexts({ model: task.model ?? spec.model })
    if (knownPrompt(self.state, task.id))
      throw invalid(`the id "${task.id}" belongs to an archived turn`, 'Give each task a new id.')
    if (unfinished(self.state).length >= agentTasksMax)
      throw invalid(`it has ${agentTasksMax} unfinished tasks`)
    setResumeTimer(self)
    return task
  }

  const definition = defineActor(name, {
    state: (key: string): AgentState & { key: string } => ({ key, tasks: new Map(), memory: [] }),
    events: agentEvents(spec.memoryMax ?? 20),
    // The state holds the model's whole context, and most events are a few words of a draft.
    snapshots: { every: 5_000 },
    resources: {
      toolbox: (self: Pick<Self, 'node'>) => new Toolbox({ ...spec, tools }, self.node),
      uploads: () => new UploadCache(),
      running: () => ({ step: '' }),
    },
    view: (state, { roles }) =>
      roles.some((role) => role === 'view' || role === spec.staffRole)
        ? viewOf(state, spec)
        : forCustomer(viewOf(state, spec)),
    index: (state) => (spec.index ? listingOf(state, spec) : summaryOf(state)),
    ...(spec.index && { indexVersion: spec.indexVersion ?? 1 }),
    hiddenFields: (roles) =>
      spec.index !== undefined || roles.has('view') || roles.has(spec.staffRole ?? 'view')
        ? []
        : ['spentUsd', 'cause'],
    // `start` has no schema, so that no rule can open it: a task names its own context and caller.
    accepts: Object.fromEntries(
      ['send', 'attach', 'cancel', 'decide', 'remember', 'status', 'view', 'history'].map((one) => [
        one,
        checkedByHandler,
      ]),
    ),
    internal: ['stepProgress', 'stepDone', 'stepFailed', 'charge', 'recall', 'summary', 'upload'],
    on: {
      async start(self, task: StoredTask) {
        checkTexts({ id: task?.id, prompt: task?.prompt, preamble: task?.preamble ?? '' })
        if (!self.state.tasks.has(task.id))
          await self.persist(
            'started',
            admit(self, { ...task, caller: task.parent?.caller ?? callerOf(self), atMs: self.now() }),
          )
        advance(self)
        return runOf(self.state, task.id)
      },
      async send(self, message: AgentMessage) {
        const replaces = readReplaces(message)
        const replaced = replaces === undefined ? [] : turnsFrom(self.state, replaces)
        const { id, text: prompt, files } = readMessage(message, replaced[0]?.task.files)
        const known = knownPrompt(self.state, id)
        if (known && known !== fingerprint(prompt))
          throw invalid(`the id "${id}" belongs to another message`, 'Give each message a new id.')
        if (known === undefined) {
          const old = replaced.length > 0 ? [] : turnsToArchive(self.state, turnsOf(self.state))
          if (old.length > 0) await self.persist('archived', old)
          if (sizeOf(turnsOf(self.state)) > conversationLengthMax)
            throw invalid(
              `the conversation has over ${conversationLengthMax} characters`,
              'Start a new conversation under another key.',
            )
          const caller = callerOf(self)
          const context = spec.context?.({ key: self.state.key, caller })
          const admitted = admit(self, {
            id,
            prompt,
            context,
            caller,
            ...(files.length > 0 && { files, uploadedLength: uploadedLength(self.state, files) }),
            ...(message.display !== undefined && { display: readDisplay(message) }),
            ...(spec.body && { body: await readBody(spec.body, message.body ?? replaced[0]?.task.body) }),
            ...(replaces !== undefined && replacementOf(replaces, replaced)),
            isTurn: true,
            atMs: self.now(),
          })
          const stored =
            files.length > 0
              ? await storeAttachments(self.state, files, async (part) => self.persist('attached', part))
              : undefined
          const task = {
            ...admitted,
            ...(stored && { files: stored, uploadedLength: uploadedLength(self.state, stored) }),
          }
          const ids = replaced.map((turn) => turn.task.id)
          const active = activeEntry(self.state)
          if (active && ids.includes(active.task.id)) interrupt(self)
          await (ids.length > 0 ? self.persist('replaced', { ids, task }) : self.persist('started', task))
        }
        advance(self)
      },
      async attach(self, given: AgentFilePart) {
        const part = readPart(self.state, given)
        if (part) await self.persist('attached', part)
      },
      upload: (self, id: string) => readUpload(self, id),
      recall: (self, words: string) => recall(self, words),
      summary: (self) => summaryOf(self.state),
      status: (self, id: string) => runOf(self.state, id),
      view: (self, page?: Page) => pageOf(self, spec, page?.before),
      async history(self, page?: Page & { file?: string }) {
        checkTexts({ file: page?.file ?? '' })
        if (page?.file !== undefined) return { turns: [], ...(await readFile(self, page.file)) }
        return forCustomer(await pageOf(self, spec, page?.before))
      },
      async decide(self, given: AgentDecision) {
        const { id, isApproved, reason } = readDecision(given)
        const entry = self.state.tasks.get(id.slice(0, id.lastIndexOf('/')))
        const approval = entry?.run.approvals?.find((one) => one.id === id)
        if (approval?.decision?.isApproved === isApproved) return
        if (entry?.run.status !== 'paused' || approval === undefined || approval.decision) {
          throw new Fault('approval-unknown', `No tool call is waiting for the approval "${id}"`, {
            hint: 'It may have been decided or cancelled. Read the conversation again.',
            details: { status: 409 },
          })
        }
        const decision = { isApproved, reason, by: callerOf(self) ?? 'system', atMs: self.now() }
        setResumeTimer(self)
        await self.persist('continued', { id: entry.task.id, decision })
        advance(self)
      },
      async retry(self) {
        const entry = activeEntry(self.state)
        if (entry?.run.status !== 'paused') return
        if (entry.run.approvals?.some(({ decision }) => !decision))
          throw invalid('a tool call is waiting for approval', 'Send "decide" or "cancel".')
        setResumeTimer(self)
        await self.persist('continued', { id: entry.task.id })
        advance(self)
      },
      async remember(self, note: AgentNote) {
        checkTexts({ id: note?.id, from: note?.from, text: note?.text })
        if (!self.state.memory.some(({ id }) => id === note.id)) await self.persist('remembered', note)
      },
      async cancel(self) {
        interrupt(self)
        const fault = cancelled().toJSON()
        // Last first, so that a crash in between cannot start a task that was queued.
        for (const { task, run } of unfinished(self.state).toReversed()) {
          await self.persist('failed', { id: task.id, fault })
          chargeParent(self, task, run.spentUsd)
        }
      },
      async charge(self, { id, costUsd }: { id: string; costUsd: number }) {
        const entry = self.state.tasks.get(id)
        if (entry?.run.status === 'failed' && costUsd > 0) {
          await self.persist('waited', { id, spentUsd: entry.run.spentUsd + costUsd })
          chargeParent(self, entry.task, costUsd)
        }
      },
      resume(self) {
        if (current(self.state)) setResumeTimer(self)
        advance(self)
      },
      async stepProgress(self, { step, ...progress }: Progress & { step: string }) {
        const next = current(self.state)
        if (next?.step !== step) return
        const { id } = next.task
        if ('spentUsd' in progress) await self.persist('waited', { id, ...progress })
        else if ('changes' in progress) await self.persist('drafted', { id, ...progress })
        else if ('file' in progress) await self.persist('attached', progress.file)
        else await self.persist('streamed', { id, reply: next.run.steps, ...progress })
      },
      async stepDone(self, { value, context }: TaskDone<Step | Pause, string>) {
        const next = current(self.state)
        if (next?.step !== context) return
        // If the write fails, the next `resume` repeats the step.
        self.resources.running.step = ''
        if ('cause' in value) await self.persist('paused', { id: next.task.id, ...value })
        else await self.persist('stepped', { id: next.task.id, ...value })
        advance(self)
      },
      async stepFailed(self, { fault, context }: TaskFailed<string>) {
        const next = current(self.state)
        if (next?.step === context && fault.code !== 'task-interrupted') {
          self.resources.running.step = ''
          await self.persist('failed', {
            id: next.task.id,
            fault: { code: fault.code, message: fault.message, hint: fault.hint },
          })
          if (fault.code === 'agent-cancelled') chargeParent(self, next.task, next.run.spentUsd)
        }
        advance(self)
      },
    },
  })
  // The public protocol omits the internal messages.
  definedAgents.set(name, definition as unknown as Agent)
  return definition as unknown as Agent<C, N, Fields>
}

/**
 * Makes a tool that gives a task to another agent. The child gets the parent's context, caller and remaining budget. It
 * stops with the parent, and its approvals are decided on the parent. List both agents in the app's `entities`. The
 * child's cost is added to the parent's when it returns or is cancelled.
 */
export function agentTool<C>(agent: Agent<C>, description: string): Tool<C> {
  const tool: ChildTool = {
    description,
    parameters: { type: 'object', properties: { prompt: { type: 'string' } }, required: ['prompt'] },
    // The parent's step starts the child after this check, because the child can outlast a tool's timeout.
    run: ({ prompt }) => checkTexts({ prompt }),
    openChild: (self, key) => self.entity(agent, key),
  }
  return tool
}
