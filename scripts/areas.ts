// The features under which the references list faults and limits, by source path.

/** The first match counts. */
const areas: readonly (readonly [title: string, paths: RegExp])[] = [
  ['Workflows and patterns', /^node\/features\/(workflows|patterns)\//],
  [
    'Queries and projections',
    /^node\/(features\/(queries|projections)|cluster\/commit-feed)\/|^runtime\/durable\/index-/,
  ],
  ['PostgreSQL', /^node\/(stores\/postgres\/|store-options)/],
  [
    'Durability and backups',
    /^runtime\/durable\/|^node\/(journal|cluster\/mirrors|stores\/backup|hosting\/(entities|visits))\//,
  ],
  [
    'Threads and migration',
    /^runtime\/migration\/|^node\/hosting\/(root-moves\/|threads\/|directory\/|thread-(placement|recovery)\/|[^/]+$)|^node\/cluster\/moves\//,
  ],
  ['Certificates and joining', /^node\/cluster\/(trust|security)\//],
  ['Cluster', /^(runtime|node)\/cluster[/-]/],
  ['Network and payloads', /^transports\/|^node\/hosting\/thread-rpc\//],
  ['HTTP, client and live views', /^node\/(server\/(http|mcp|front-end)|client|features\/live-views)\//],
  [
    'Apps and the service',
    /^node\/(apps|service|cli\/dev|platform\/(modules|logging)|server\/telemetry|inspector)\/|^actors\/shared\//,
  ],
  ['Commands and the console', /^node\/(cli|commands|console)\/|^troupe\.ts$/],
  ['Testing, scenarios and chaos', /^scenarios\//],
  ['Actors and supervision', /^(runtime|supervisors|node)\//],
]

const first = 'Actors and supervision'

export function areaOf(path: string): string {
  const [, app = ''] = /^actors\/(\w+)\//.exec(path) ?? []
  return areas.find(([, paths]) => paths.test(path))?.[0] ?? `${app.charAt(0).toUpperCase()}${app.slice(1)}`
}

/** A section with a table for each area: the runtime's areas first, then the apps by name. */
export function areaTables(
  rows: readonly (readonly [area: string, row: string])[],
  columns: readonly string[],
): string[] {
  const order = [first, ...areas.map(([title]) => title)]
  const rank = (area: string): number => (order.includes(area) ? order.indexOf(area) : order.length)
  const head = [`| ${columns.join(' | ')} |`, `|${' --- |'.repeat(columns.length)}`]
  return [...Map.groupBy(rows, ([area]) => area)]
    .toSorted(([a], [b]) => rank(a) - rank(b) || a.localeCompare(b))
    .flatMap(([area, own]) =>
      ['', `## ${area}`, ''].concat(
        head,
        own.map(([, row]) => row),
      ),
    )
}

/** Escapes text for a Markdown table. */
export function tableCell(text: string): string {
  return text.replaceAll(/\s+/g, ' ').replaceAll('|', '\\|').replaceAll('<', '&lt;').trim()
}
