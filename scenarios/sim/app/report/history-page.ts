// The history of a failed seed as one HTML page, with a lane for each node, the faults as bands, and a filter by actor.
import { escapeMarkup } from '../../../chaos/report/escape-markup.ts'
import type { HistoryLine } from './history.ts'

const style = `
:root { color-scheme: light dark; font: 14px system-ui, sans-serif }
body { margin: 1rem }
pre { white-space: pre-wrap; overflow-wrap: anywhere; padding: .75rem; background: #8881 }
table { width: 100%; table-layout: fixed; border-collapse: collapse; margin-top: .75rem }
thead th { position: sticky; top: 0; background: Canvas }
th, td { padding: 2px 6px; border-inline: 1px solid #8884; text-align: left; vertical-align: top; overflow-wrap: anywhere }
th:first-child { width: 6em; text-align: right }
tbody { font: 12px ui-monospace, monospace }
tbody th { font-weight: normal }
.band { background: #e5484d22 }
.fault td:not(:empty) { font-weight: bold; background: #e5484d55 }
.suspect td:not(:empty) { outline: 2px solid #d97706; outline-offset: -2px }`

const script = `
document.querySelector('select').addEventListener('change', ({ target: { value } }) => {
  for (const row of document.querySelectorAll('tr[data-actors]'))
    row.hidden = value !== '' && !row.dataset.actors.split(' ').includes(value)
})`

export interface PageContent {
  readonly summary: string
  /** The lines of the app that the page names. */
  readonly source: string
  readonly nodes: readonly string[]
  readonly history: readonly HistoryLine[]
  readonly evidence: ReadonlySet<unknown>
}

export function historyPage({ summary, source: code, nodes, history, evidence }: PageContent): string {
  const actors = new Set(history.flatMap(({ source }) => (source && 'changes' in source ? source.to : [])))
  const lanes = [undefined, ...nodes]
  const faults = new Map<number, readonly (string | undefined)[]>()
  const rows = history.map(({ atMs, text, node, fault, source, actors: own }) => {
    if (fault?.phase === 'begin') faults.set(fault.number, fault.on.length === 0 ? [undefined] : fault.on)
    const struck = new Set([...faults.values()].flat())
    const filled = (fault && faults.get(fault.number)) ?? [node]
    if (fault?.phase === 'end') faults.delete(fault.number)
    const cells = lanes.map((lane) => {
      const content = filled.includes(lane) ? escapeMarkup(text.replace(`[${node}] `, '')) : ''
      return `<td${struck.has(lane) ? ' class="band"' : ''}>${content}</td>`
    })
    const named = own ?? text.split(/[\s:"]+/).filter((word) => actors.has(word))
    const attributes =
      fault === undefined
        ? `data-actors="${escapeMarkup(named.join(' '))}"${evidence.has(source) ? ' class="suspect"' : ''}`
        : 'class="fault"'
    return `<tr ${attributes}><th scope="row">${Math.round(atMs)} ms</th>${cells.join('')}</tr>`
  })
  const options = [...actors].toSorted().map((path) => `<option>${escapeMarkup(path)}</option>`)
  const headings = lanes.map(
    (lane) => `<th>${lane === undefined ? 'Users, services and notes' : `Node ${escapeMarkup(lane)}`}</th>`,
  )
  return `<!doctype html>
<html lang="en"><meta charset="utf-8"><title>A failed simulation</title><style>${style}</style>
<main><h1>A failed simulation</h1><pre>${escapeMarkup(summary)}</pre>
<label>Actor <select><option value="">All</option>${options.join('')}</select></label>
Red bands are faults. The events of a possible cause have an orange frame.
<table><thead><tr><th>Time</th>${headings.join('')}</tr></thead><tbody>
${rows.join('\n')}
</tbody></table><h2>The code of these lines</h2><pre>${escapeMarkup(code)}</pre></main><script>${script}</script></html>
`
}
