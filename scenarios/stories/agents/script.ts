// Fixed replies for testing the agents' protocol and recovery. They say nothing about a model's ability.
import type { ChatRequest, ScriptedReply } from 'troupe/gateway'

export const invoices =
  'day,country,total\n2025-01-05,France,120\n2025-01-19,France,80\n2025-02-02,Japan,45\n'
export const revenueSql =
  "SELECT strftime(day, '%Y-%m') AS month, country, sum(total) AS revenue FROM invoices GROUP BY ALL ORDER BY ALL"

/** The role that sent a request, or `vote`. */
export function senderOf({ messages }: ChatRequest): string {
  if (JSON.stringify(messages[1] ?? '').endsWith('give one reason."}')) return 'vote'
  return /You are the ([\w-]+)/.exec(JSON.stringify(messages[0]))?.[1] ?? ''
}

/** The first query names a column that does not exist. */
export function scriptedTeam(request: ChatRequest): ScriptedReply {
  switch (senderOf(request)) {
    case 'schema-analyst':
      return request.messages.length === 2
        ? { tool: 'sample_rows', input: { table: 'invoices' } }
        : 'Use day, country and total of invoices.'
    case 'planner':
      return JSON.stringify({ name: 'revenue', steps: ['Sum by month and country.'], code: 'none' })
    case 'sql-expert':
      return JSON.stringify(request).includes('From reflector')
        ? `\`\`\`sql\n${revenueSql};\n\`\`\``
        : 'SELECT amount FROM invoices'
    case 'reflector':
      return 'The column is named total.'
    default:
      return 'YES, it has one row per month and country.'
  }
}
