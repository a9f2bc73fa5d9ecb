// audit: checks that the message counters reconcile.
import { acrossNodes } from '../../framework/parameters.ts'
import { sumsOf } from '../../../hosting/threads/message-counters.ts'
import { defineCommand } from '../../framework/define.ts'
import type { Audit } from '../../../../runtime/cell/diagnostics/accounting.ts'
import type { NodeAudit } from '../../../hosting/threads/message-counters.ts'
import type { NodeResult } from '../../framework/dispatch/location.ts'
import type { Command } from '../../framework/define.ts'

export interface AuditInput {
  readonly node: string | undefined
}

/** `onTheWay`, `threads`, `lostThreads` and `silent` are there on a node with threads. */
export type AuditResult = Audit &
  Partial<NodeAudit> & {
    /** The nodes included; omitted for a local audit. */
    readonly nodes?: readonly string[]
  }

/** Maximum mismatches reported. */
const differencesMax = 100

export const audit: Command<AuditInput, AuditResult> = defineCommand({
  name: 'audit',
  summary: 'Check the message counters: accepted = handled + waiting + stashed + in progress + dead.',
  details:
    'Scans all actors and exits with code 1 if the counters do not reconcile. Each thread counts separately; ' +
    'messages sent by one thread and not yet read by another are reported as in transit.',
  risk: 'medium',
  role: 'view',
  parameters: { node: acrossNodes('this one') },
  examples: ['audit', 'audit --node all'],
  across: { unasked: () => 'own', merge: auditOfNodes },
  view: async () => (await import('./audit.view.ts')).audit,
  async run(_input, { node }) {
    const counters = node.coordinator === undefined ? node.runtime.audit() : await node.auditAll()
    return { ...counters, differences: counters.differences.slice(0, differencesMax) }
  },
})

/** Sums the nodes' counters. Messages in transit between nodes are not counted. */
function auditOfNodes(parts: readonly NodeResult<AuditResult>[]): AuditResult {
  const counters = parts.map(({ data }) => data)
  const sum = (of: (one: AuditResult) => number | undefined): number =>
    counters.reduce((total, one) => total + (of(one) ?? 0), 0)
  return {
    ...sumsOf(counters),
    onTheWay: sum(({ onTheWay }) => onTheWay),
    threads: sum(({ threads }) => threads ?? 1),
    lostThreads: sum(({ lostThreads }) => lostThreads),
    isBalanced: counters.every(({ isBalanced }) => isBalanced),
    differences: parts
      .flatMap(({ node, data }) => data.differences.map((difference) => `${node}: ${difference}`))
      .slice(0, differencesMax),
    nodes: parts.map(({ node }) => node),
  }
}
