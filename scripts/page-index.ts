// The manual's pages in the order of a reader's tasks, for its index, the site's navigation and llms.txt.
import { posix } from 'node:path'
import { pathsUnder, readText } from './source-tree.ts'

export interface Section {
  readonly title: string
  /** Paths are relative to `docs`. */
  readonly pages: readonly { readonly title: string; readonly path: string }[]
}

const order: readonly (readonly [title: string, folder: string, pages: string])[] = [
  [
    'Actors and clusters',
    '',
    'actors/actors actors/supervision actors/threads operations/cluster actors/placement actors/migration operations/console operations/inspector operations/scenarios operations/chaos',
  ],
  [
    'An app with entities',
    '',
    'getting-started build/building build/entities build/timers build/transactions build/workflows build/errors build/live build/access build/queries build/sql build/releases operations/checklist operations/service operations/backup',
  ],
  [
    'More about actors',
    'actors/',
    'handlers durability reliable slow-work patterns projections sandbox testing',
  ],
  [
    'More about apps',
    '',
    'build/reads build/tenants build/rooms build/importing build/simulation build/testing comparison',
  ],
  ['Integrate', 'integrate/', 'typescript apps embedding http-api identity single-sign-on search'],
  [
    'Recipes',
    'recipes/',
    'payments webhooks unique-names uploads rate-limits nightly-job deleting-a-user moving-entities shared-editor chargers tcp-gateway graphql-subscriptions better-auth on-call own-tables python-worker vue-and-svelte',
  ],
  [
    'Operate',
    'operations/',
    'sizing hosts deployment staging revert logging monitoring overload availability entities workflows journal erasure security keys platforms',
  ],
  [
    'Operate a cluster',
    'operations/',
    '../getting-started-cluster postgres replication upgrade upgrade-troupe recovery',
  ],
  ['Self-healing', 'apps/healing/', 'healing governance ledger'],
  ['Pipelines', 'apps/pipelines/', 'pipelines reports connectors entity-pipelines replicate pii'],
  ['Agents and the gateway', 'apps/agents/', 'agents generation gateway'],
  ['Knowledge graph', 'apps/graph/', 'graph graph-queries graph-folder graph-sync graph-agents'],
  ['Academy', 'apps/academy/', 'academy academy-teaching'],
  [
    'Reference',
    'reference/',
    '../glossary api/README commands console configuration settings entities failures simulation stored-data backup cluster mesh restrictive-networks message-policies inspector deployment queries postgres workflows agents connectors rooms rollouts scenarios metrics metric-list faults limits thresholds guarantees client healing benchmarks',
  ],
  [
    'Internals',
    'internals/',
    'architecture write-path decisions commands ordering transactions rooms journal-format formats backup postgres queries council membership move-protocol handoff catch-up wire',
  ],
]

/** @throws {Error} if a page is in no section */
export function sections(): Section[] {
  const listed = order.map(([title, folder, names]) => ({
    title,
    pages: names.split(' ').map((name) => ({
      path: posix.join(folder, `${name}.md`),
      title: /^# (.*)/.exec(readText(`docs/${folder}${name}.md`))?.[1] ?? name,
    })),
  }))
  const known = new Set(listed.flatMap(({ pages }) => pages.map(({ path }) => `docs/${path}`)))
  const missing = pathsUnder('docs').find(
    (path) => /^docs\/(?!README|reference\/api).*\.md$/.test(path) && !known.has(path),
  )
  if (missing !== undefined) throw new Error(`Add ${missing} to a section in scripts/page-index.ts`)
  return listed
}

export function pageIndex(): string {
  const [actors, app, ...others] = sections() as [Section, Section, ...Section[]]
  const lookUpStart = others.findIndex(({ title }) => title === 'Reference')
  return [
    'Choose one of two paths, and read its pages in order.',
    pathOf(
      actors,
      'Supervise actors, spread them over threads and hosts, watch them, and test them with faults.',
    ),
    pathOf(app, 'Build an app with logins and reports, deploy it on one server, and back it up.'),
    '## For later',
    'Read one of these when your app needs it.',
    ...others.slice(0, lookUpStart).map(listOf),
    '## For look-up',
    ...others.slice(lookUpStart).map(listOf),
  ].join('\n\n')
}

function pathOf({ title, pages }: Section, purpose: string): string {
  return `## ${title}\n\n${purpose}\n\n${pages.map((page, index) => `${index + 1}. ${linkTo(page)}`).join('\n')}`
}

function listOf({ title, pages }: Section): string {
  return `### ${title}\n\n${pages.map((page) => `- ${linkTo(page)}`).join('\n')}`
}

function linkTo({ title, path }: Section['pages'][number]): string {
  return `[${title}](${path})`
}
