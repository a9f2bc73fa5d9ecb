// Tells the user of `troupe dev` or `troupe serve` when new data gets the defaults of an earlier release.
import { existsSync } from 'node:fs'
import { join } from 'node:path'
import { compatibilities } from '../../runtime/compatibility.ts'
import { logOf } from '../apps/apps.ts'
import type { Service, ServiceOptions } from './service-options.ts'

/** No later start of any node gets this member number. */
const foundingMember = 1

/** Call it before the service starts, and its result afterwards. */
export function prepareUnpinnedNotice({ data, store }: ServiceOptions): (service: Service) => void {
  const hadJournal = store === undefined && data !== undefined && existsSync(join(data, 'journal'))
  return ({ node }) => {
    const isFresh = !hadJournal && (node.cluster?.member ?? foundingMember) === foundingMember
    if (!isFresh || !node.compatibility.isDefault) return
    logOf(node, 'service').info(
      `No compatibility is set, so this new data gets the defaults of Troupe 0.4.0. For the newest, add compatibility: '${compatibilities.at(-1)}' to defineApp, or pass --compatibility.`,
    )
  }
}
