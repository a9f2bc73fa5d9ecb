// Decides which actors the code on a learner's laptop can reach.
import { isTrusted } from '../world/nodes.ts'
import type { AppContext } from 'troupe'
import type { Config } from '../config.ts'

/** No untrusted node may message or stop these actors. */
const protectedPaths = /^(academy|identity|ledger|ledger-tile)(\/|$)/
const reviewIntervalMs = 5_000

/** A node that hosts avatars only answers requests, so it needs no message but the one that fetches the policy. */
export function confineLaptops(app: AppContext<Config>): void {
  const { cluster, config } = app
  if (cluster.messageFilters === undefined) return
  const isConfined = (): boolean => (config.laptops ?? 'confined') === 'confined'
  cluster.messageFilters.set('academy', ({ kind, path, message }) => {
    if (kind === 'local' && isConfined()) return path === 'governance/registry' && message === 'poll'
    return isTrusted({ kind }) || !protectedPaths.test(path)
  })
  cluster.messageFilters.open('academy', ({ kind }) => kind === 'local' && !isConfined())

  let reported = new Set<string>()
  app.upkeep(reviewIntervalMs, 'review what untrusted nodes can reach', () => {
    const warnings = new Set(cluster.exposures().map(({ message, hint }) => `${message}. ${hint}`))
    for (const warning of warnings.difference(reported)) app.log.warn(warning)
    reported = warnings
  })
}
