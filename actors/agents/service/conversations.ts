// Commands that list the entities of every agent type, and show one's turns.
import { Fault, defineCommand, param } from 'troupe'
import { definedAgents } from '../agent/define-agent.ts'
import { printable } from './render.ts'
import type { Ref } from 'troupe'
import type { AgentSummary, AgentView } from '../agent/types.ts'

export type ConversationRow = AgentSummary & { readonly agent: string; readonly key: string }

const list = defineCommand({
  name: 'conversation ls',
  summary: "List agents' conversations and tasks, the latest first.",
  role: 'view',
  parameters: {
    status: param.option(param.choice('only this status', ['running', 'paused', 'completed', 'failed'])),
    limit: param.optionOr(param.count('how many', { min: 1, max: 1_000 }), 100),
  },
  async run({ status, limit }, { app, node }): Promise<ConversationRow[]> {
    const { entities } = await app.call<{ entities: { definition: string }[] }>('entities')
    const agents = entities.flatMap(({ definition }) => definedAgents.get(definition) ?? [])
    const query = {
      where: status ? { status } : {},
      orderBy: 'startedAtMs',
      descending: true,
      limit,
      allowIncomplete: true,
    } as const
    const lists = await Promise.all(
      agents.map(async (agent) => {
        const { rows, isComplete } = await node.query(agent, query)
        if (!isComplete)
          app.log.warn(`The list lacks some conversations. "troupe query ${agent.name}" names them.`)
        // An index that customers may query has no costs or errors, so the entity supplies them.
        const summaryOf = (key: string) =>
          (node.entity(agent, key) as unknown as Ref<{ summary(): AgentSummary }>).ask('summary', undefined, {
            retry: true,
          })
        return Array.fromAsync(rows, async ({ key, fields }) => ({
          agent: agent.name,
          key,
          ...(fields.owner === undefined ? fields : await summaryOf(key)),
        }))
      }),
    )
    return lists
      .flat()
      .toSorted((a, b) => b.startedAtMs - a.startedAtMs)
      .slice(0, limit)
  },
})

const show = defineCommand({
  name: 'conversation show',
  summary: "Show an agent's turns with their tool calls and cost.",
  role: 'view',
  parameters: {
    agent: param.text("the agent's type"),
    key: param.text("the entity's key"),
    before: param.option(param.text('show the turns before this position')),
  },
  run({ agent, key, before }, { node }): Promise<AgentView> {
    const definition = definedAgents.get(agent)
    if (definition) return node.entity(definition, key).ask('view', { before }, { retry: true })
    throw new Fault('agent-unknown', `There is no agent type "${agent}"`, {
      hint: 'List the agents with: troupe conversation ls',
    })
  },
  render: ({ turns, before }) =>
    (before ? `Earlier turns: --before ${before}\n` : '') +
      turns
        .flatMap(({ prompt, replies, draft, status, spentUsd, waitingFor, fault = waitingFor, approval }) => [
          `> ${prompt}`,
          ...replies.flatMap(({ text, calls }) => [
            text,
            ...calls.map((call) => `  ${call.tool} ${call.arguments} → ${call.result ?? '…'}`),
          ]),
          draft,
          `[${status}, $${spentUsd.toFixed(4)}] ${fault?.message ?? ''} ${approval ? `(id ${approval.id})` : ''}`,
        ])
        .filter(Boolean)
        .map(printable)
        .join('\n') || 'No turns.',
})

export const conversationCommands = [list, show]
