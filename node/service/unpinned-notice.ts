// Tells the user of `troupe dev` or `troupe serve` when the defaults of an earlier release apply, and what a backup then omits.
import { existsSync } from 'node:fs'
import { join } from 'node:path'
import { newestCompatibility } from '../../runtime/compatibility.ts'
import { logOf } from '../apps/apps.ts'
import { omittedFolders } from '../stores/backup/app-folders.ts'
import { unpinned } from '../platform/compatibility-option.ts'
import type { Service, ServiceOptions } from './service-options.ts'

/** No later start of any node gets this member number. */
const foundingMember = 1

/** Call it before the service starts, and its result afterwards. */
export function prepareUnpinnedNotice({ data, store, backup }: ServiceOptions): (service: Service) => void {
  const hadJournal = store === undefined && data !== undefined && existsSync(join(data, 'journal'))
  return ({ node }) => {
    const isFresh = !hadJournal && (node.cluster?.member ?? foundingMember) === foundingMember
    if (backup !== undefined)
      void omittedFolders(node).then((omitted) =>
        omitted.map((what) => logOf(node, 'service').warn(`The backup leaves out these files: ${what}`)),
      )
    if (!node.compatibility.isDefault) return
    if (!isFresh) return logOf(node, 'service').info(`${unpinned.message}. ${unpinned.hint}`)
    logOf(node, 'service').info(
      `No compatibility is set, so this new data gets the defaults of Troupe 0.4.0. For the newest, add compatibility: '${newestCompatibility}' to defineApp, or pass --compatibility.`,
    )
  }
}
