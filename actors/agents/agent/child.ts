// Runs another agent as a tool. Each call has its own child entity, whose key follows from the parent's step, so the
// parent finds its child again after a crash. The child's approvals are copied to the parent and decided there.
import { hash } from 'node:crypto'
import { Fault } from 'troupe'
import { invalid } from './input.ts'
import { runAgent } from './run-agent.ts'
import { ToolOutput } from './tool-output.ts'
import { approvalId } from './view.ts'
import type { Ref } from 'troupe'
import type { Entry, Pause, StoredTask } from './state.ts'
import type { AgentProtocol, AgentSpec, Tool, ToolContext } from './types.ts'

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

export async function runChild(
  child: Ref<AgentProtocol>,
  prompt: string,
  { spec, task, run, address }: Entry & { spec: AgentSpec; address: { agent: string; key: string } },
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
  for (;;) {
    const {
      status,
      answer,
      fault,
      spentUsd,
      waitingFor,
      approvals = [],
    } = await runAgent(child, childTask, { signal })
    if (status !== 'paused' || waitingFor === undefined) {
      const output = fault
        ? ToolOutput.error(
            `the agent failed with ${fault.code}. Its earlier tool calls may have taken effect.`,
          )
        : new ToolOutput(answer)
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
