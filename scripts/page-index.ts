// The manual's pages in the order of a reader's tasks, for its index, the site's navigation and llms.txt.
import { pathsUnder, readText } from './source-tree.ts'

export interface Section {
  readonly title: string
  /** Paths are relative to `docs`. */
  readonly pages: readonly { readonly title: string; readonly path: string }[]
}

const order: readonly (readonly [title: string, folder: string, pages: string])[] = [
  ['Start', '', 'getting-started getting-started-cluster comparison glossary'],
  [
    'Build',
    'build/',
    'building entities timers transactions workflows queries live reads sql rooms access errors simulation testing releases',
  ],
  ['Integrate', 'integrate/', 'typescript apps embedding http-api identity single-sign-on search'],
  [
    'Recipes',
    'recipes/',
    'payments webhooks tenants unique-names uploads rate-limits nightly-job deleting-a-user moving-entities shared-editor chargers tcp-gateway graphql-subscriptions better-auth on-call own-tables python-worker vue-and-svelte',
  ],
  [
    'Operate',
    'operations/',
    'checklist sizing service hosts deployment backup staging revert inspector console logging monitoring overload availability entities workflows journal erasure security keys platforms',
  ],
  [
    'Operate a cluster',
    'operations/',
    'cluster postgres replication upgrade upgrade-troupe recovery chaos scenarios',
  ],
  [
    'Advanced actors',
    'actors/',
    'actors handlers supervision durability reliable slow-work patterns projections threads placement migration sandbox testing',
  ],
  ['Self-healing', 'apps/healing/', 'healing governance ledger'],
  ['Pipelines', 'apps/pipelines/', 'pipelines reports connectors entity-pipelines replicate pii'],
  ['Agents and the gateway', 'apps/agents/', 'agents generation gateway'],
  ['Knowledge graph', 'apps/graph/', 'graph graph-queries graph-folder graph-sync graph-agents'],
  ['Academy', 'apps/academy/', 'academy academy-teaching'],
  [
    'Reference',
    'reference/',
    'api/README commands console configuration entities failures simulation stored-data backup cluster mesh restrictive-networks message-policies inspector deployment queries postgres workflows agents connectors rooms rollouts scenarios metrics faults limits thresholds guarantees client healing benchmarks',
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
      path: `${folder}${name}.md`,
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
  return sections()
    .map(
      ({ title, pages }) =>
        `## ${title}\n\n${pages.map((page) => `- [${page.title}](${page.path})`).join('\n')}`,
    )
    .join('\n\n')
}
