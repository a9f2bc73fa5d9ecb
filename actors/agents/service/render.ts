// Formats the agents' messages and results for a terminal.
import type { TeamMessage } from '../generation/record.ts'
import type { GenerationView } from './generations.ts'

/** Text from models and sources must not control the terminal. */
export const printable = (text: string): string => text.replaceAll(/[^\P{Cc}\n\t]/gu, '')

export function renderMessage({ from, to, text, tools }: TeamMessage): string {
  if (from === 'source') return `source: ${text.split('\n').length} table(s)`
  const heading = [
    from,
    to.length > 0 && `→ ${to.join(', ')}`,
    tools.length > 0 && `(used ${tools.join(', ')})`,
  ]
  return printable(`${heading.filter(Boolean).join(' ')}\n${text.replaceAll(/^/gm, '  ')}`)
}

export function renderGeneration({
  id,
  status,
  error,
  pipeline,
  yaml,
  difference,
  check,
  suggestions = [],
  saved,
  spentUsd,
}: GenerationView): string {
  const lines = ['']
  if (pipeline && check) {
    const { rows = [], rowCount = 'unknown' } = check.output ?? {}
    const edges = Object.entries(pipeline.tasks).flatMap(([name, { inputs }]) =>
      inputs ? `  ${inputs.join(', ')} → ${name}` : [],
    )
    lines.push(
      difference ?? yaml,
      'Tasks:',
      ...edges,
      '',
      `Sample of ${rowCount} rows:`,
      ...rows.slice(0, 10).map((row) => `  ${JSON.stringify(row)}`),
      '',
      ...suggestions,
      ...check.warnings.map((warning) => `Warning: ${warning}`),
      ...(check.effect ? [`Effect: ${check.effect}`] : []),
    )
  }
  lines.push(`Request ${id}: ${status}, $${spentUsd.toFixed(4)} spent`)
  if (error) lines.push(error)
  if (status === 'ready')
    lines.push(
      `Nothing was written. Approve it, with the same --data or --url: troupe pipeline approve ${id}`,
      'Without either, nothing is kept: save the YAML beside the source and use "troupe pipeline run FILE".',
    )
  if (saved) lines.push(`Saved "${saved.name}" as version ${saved.version}.`)
  return printable(lines.join('\n'))
}
