// Builds the `store` option from the settings of `troupe serve`.
import { Fault } from '../../runtime/fault.ts'
import { optionName } from '../commands/usage.ts'
import { conflictsWithStore } from '../postgres/store-options.ts'
import type { StoreOptions } from '../postgres/store-options.ts'

const embeddedOnly = [
  'cluster',
  'journal',
  'seed',
  'relay',
  'discover',
  'passphraseFile',
  'mirrors',
  'lease',
] as const

export interface StoreFlags extends Record<(typeof embeddedOnly)[number], unknown> {
  readonly store: string | undefined
  readonly historyKeep?: number | undefined
  readonly listen: readonly string[]
  readonly announce: readonly string[]
  readonly label: readonly string[]
}

/** Undefined without `--store`. @throws {Fault} `store-invalid` `argument-invalid` */
export function storeFrom(flags: StoreFlags): StoreOptions | undefined {
  const { store: url, listen, announce, label: labels, historyKeep: historyKeepMs } = flags
  if (url === undefined && historyKeepMs !== undefined) {
    throw new Fault('argument-invalid', 'Cannot run "troupe serve": --history-keep requires --store', {
      hint: 'Without PostgreSQL, --backup and --backup-keep keep past states.',
    })
  }
  if (url === undefined) return undefined
  for (const key of embeddedOnly) {
    const isGiven = [flags[key]].flat().some((value) => value !== undefined && value !== false)
    if (isGiven) throw conflictsWithStore(`--${optionName(key)}`)
  }
  return {
    url,
    labels,
    ...(historyKeepMs !== undefined && { historyKeepMs }),
    ...(listen.length > 0 && { listen }),
    ...(announce.length > 0 && { announce }),
  }
}
