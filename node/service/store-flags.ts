// Builds the `store` option from the settings of `troupe serve`.
import { optionName } from '../commands/framework/usage.ts'
import { conflictsWithStore } from '../store-options.ts'
import type { StoreOptions } from '../store-options.ts'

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
  readonly listen: readonly string[]
  readonly announce: readonly string[]
  readonly label: readonly string[]
}

/** Undefined without `--store`. @throws {Fault} `store-invalid` */
export function storeFrom(flags: StoreFlags): StoreOptions | undefined {
  const { store: url, listen, announce, label: labels } = flags
  if (url === undefined) return undefined
  for (const key of embeddedOnly) {
    const isGiven = [flags[key]].flat().some((value) => value !== undefined && value !== false)
    if (isGiven) throw conflictsWithStore(`--${optionName(key)}`)
  }
  return {
    url,
    labels,
    ...(listen.length > 0 && { listen }),
    ...(announce.length > 0 && { announce }),
  }
}
