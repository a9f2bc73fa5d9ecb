// Runs another agent as a tool. Each call has its own child entity, whose key follows from the parent's step, so the
// parent finds its child again after a crash. The child's approvals are copied to the parent and decided there.
import { hash } from 'node:crypto'
import { Fault } from 'troupe'
import { invalid } from './input.ts'
import { followTask } from './run-agent.ts'
import { ToolOutput } from './tool-output.ts'
import { approvalId } from './view.ts'
import type { Ref } from 'troupe'
import type { Entry, Pause, StoredTask, Wait } from './state.ts'
import type { AgentProtocol, AgentRun, AgentSpec, Tool, ToolContext } from './types.ts'

type Host = ToolContext['self']
type OpenChild = (self: Host, key: string) => Ref<AgentProtocol>

export interface ChildTool extends Tool {
  readonly openChild: OpenChild
}

export function childOf(
  spec: AgentSpec,
  name: string,
  self: Host,
  stepKey: string,
): Ref<AgentProtocol> | undefined {
  const tool = spec.tools?.[name] as Partial<ChildTool> | undefined
  if (tool?.openChild && tool.needsApproval)
    throw invalid(`the agent tool "${name}" cannot need approval`, "Set needsApproval on the child's tools.")
  return tool?.openChild?.(self, hash('sha256', stepKey))
}

export const cancelled = (): Fault =>
  new Fault('agent-cancelled', 'The task was cancelled', { hint: 'Start it again with a new id.' })

interface Parent extends Entry {
  readonly spec: AgentSpec
  readonly address: { agent: string; key: string }
  readonly report: (wait: Wait) => Promise<void>
}

export async function runChild(
  child: Ref<AgentProtocol>,
  prompt: string,
  { spec, task, run, address, report }: Parent,
  { signal }: ToolContext,
): Promise<Pause | { output: ToolOutput; costUsd: number }> {
  const retried = { retry: { signal } }
  const childTask: StoredTask = {
    id: 'task',
    prompt,
    context: task.context,
    spendUsdMax: Math.min(spec.spendUsdMax ?? 1, task.spendUsdMax ?? Infinity) - run.spentUsd,
    parent: { ...address, id: task.id, caller: task.caller },
  }
  // The parent runs again after such a pause only because it was sent `retry`.
  const before = await child.ask('status', childTask.id, retried)
  if (before?.waitingFor?.code === 'provider-account-refused') await child.ask('retry', undefined, retried)
  let reported = run.waitingFor?.message
  const reportWait = async ({ waitingFor: cause }: AgentRun) => {
    if (cause?.message === reported) return
    reported = cause?.message
    await report({ ...(cause && { cause }), spentUsd: run.spentUsd })
  }
  for (;;) {
    const {
      status,
      answer,
      isTruncated,
      fault,
      spentUsd,
      waitingFor,
      approvals = [],
    } = await followTask(child, childTask, signal, reportWait)
    if (status !== 'paused' || waitingFor === undefined) {
      const output = fault
        ? ToolOutput.error(
            `the agent failed with ${fault.code}. Its earlier tool calls may have taken effect.`,
          )
        : new ToolOutput(isTruncated ? `(This answer was cut off at the output limit.)\n${answer}` : answer)
      return { output, costUsd: spentUsd }
    }
    const open = approvals.find(({ decision }) => !decision)
    if (open === undefined) return { cause: waitingFor }
    const id = `${approvalId(task.id, run.transcript.length)}.${approvals.length}`
    const decision = run.approvals?.find((one) => one.id === id)?.decision
    if (decision === undefined)
      return {
        approval: { ...open, id },
        cause: { ...waitingFor, hint: `Send the agent "decide" with the id "${id}".` },
      }
    await child.ask('decide', { ...decision, id: open.id }, retried)
  }
}
