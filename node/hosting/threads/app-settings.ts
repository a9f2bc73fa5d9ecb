// Gives actors in any thread their app's configuration and data folder.
import { Fault } from '../../../runtime/faults/fault.ts'
import { Tenancy } from '../../../runtime/cell/tenants/tenancy.ts'
import type { Self } from '../../../runtime/definitions/actor.ts'
import type { LocalRef } from '../../../runtime/messaging/ref.ts'
import type { TenantTable } from '../../../runtime/cell/tenants/tenancy.ts'
import type { Host } from '../../../runtime/cell/cell.ts'

export interface AppSettings<C = unknown> {
  /** The validated configuration. */
  readonly config: C
  /** The app's folder on this node. It exists, and it is not replicated. */
  readonly dataDir: string
  readonly nodeName: string
  /** With a PostgreSQL store, a secret that all nodes share and that outlives their disks. Derive keys from it. */
  readonly clusterKey?: string
  /** The node has started without any data, and no loaded app shares by login name. @internal */
  readonly isFreeOfNames?: boolean
  /** Of the app that has tenants. @internal */
  readonly tenantTable?: TenantTable
}

/** By app name. */
export type SettingsTable = Record<string, AppSettings>

/** Keyed by the runtime's host, because one thread may run several nodes. */
const tables = new WeakMap<object, SettingsTable>()

/** Returns the mutable settings of one thread of a node. */
export function settingsTable(host: object): SettingsTable {
  const table = tables.get(host) ?? (Object.create(null) as SettingsTable)
  tables.set(host, table)
  return table
}

/** Adds to the settings of a thread. A worker may have an app's definitions without the app, so it learns of tenants here. */
export function addSettings(host: Host, added: Readonly<Record<string, unknown>> = {}): void {
  for (const { tenantTable } of Object.values<AppSettings>(Object.assign(settingsTable(host), added)))
    if (tenantTable !== undefined) host.tenancy = new Tenancy(host, tenantTable, host.tenancy?.erased)
}

/**
 * Returns an app's settings on the node where the actor runs now. Read them again after a move.
 * @throws {Fault} `app-unknown`
 */
export function appSettings<C = unknown>(self: Pick<Self, 'ref'>, name: string): AppSettings<C> {
  const host = (self.ref as LocalRef).cellOrLast?.host
  const settings = host === undefined ? undefined : settingsTable(host)[name]
  if (settings === undefined) throw appNotLoaded(name)
  return settings as AppSettings<C>
}

export function appNotLoaded(name: string): Fault {
  return new Fault('app-unknown', `Cannot use the app "${name}": it is not loaded on this node`, {
    hint: 'Load it with --app or the "apps" option.',
  })
}
