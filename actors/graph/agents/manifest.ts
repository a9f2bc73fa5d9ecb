// An agent's manifest, and the rule that a grant never exceeds it.
import { Cron } from 'croner'
import * as v from 'valibot'
import { flag, list, object, record } from '../../shared/schemas.ts'
import { messageOf } from '../../shared/values.ts'
import { name, names, text } from '../validation.ts'
import { check } from './agent-check.ts'

export interface Permissions {
  /** Node types, or `*`. */
  readonly read: readonly string[]
  readonly write: readonly string[]
  /** Chats by name or ID, or `*`. */
  readonly messaging: readonly string[]
  /** Exact hosts, with the port unless it is the default. */
  readonly hosts: readonly string[]
  readonly timers: boolean
}

export interface Manifest {
  readonly description: string
  readonly permissions: Permissions
  /** A cron expression for `on_timer`. */
  readonly schedule: string | undefined
  readonly settings: Readonly<Record<string, unknown>>
}

export const noPermissions: Permissions = { read: [], write: [], messaging: [], hosts: [], timers: false }
const lists = ['read', 'write', 'messaging', 'hosts'] as const

export function allows(granted: readonly string[], wanted: string): boolean {
  return granted.includes('*') || granted.includes(wanted)
}

const host = v.regex<string, string>(/^[\w.:[\]-]+$/, 'must be an exact name such as example.org')
const permissionsSchema = object({
  read: names,
  write: names,
  messaging: names,
  hosts: v.nullish(list(v.pipe(name, v.toLowerCase(), host), 1_000), []),
  timers: v.optional(flag, false),
})
const manifestSchema = object({
  abi: v.optional(v.literal(1, 'must be 1')),
  description: v.optional(text(), ''),
  permissions: v.optional(permissionsSchema, {}),
  schedule: v.optional(name),
  settings: v.optional(record, () => ({})),
})

export function parseManifest(input: unknown): Manifest {
  const { description, permissions, schedule, settings } = check.parse(manifestSchema, input, 'manifest')
  const manifest = { description, permissions, schedule, settings }
  if (schedule !== undefined && !permissions.timers)
    throw check.fault('a schedule needs the permission timers')
  nextScheduledMs(manifest)
  return manifest
}

export function nextScheduledMs({ schedule }: Manifest): number | undefined {
  try {
    return schedule === undefined ? undefined : new Cron(schedule).nextRun()?.getTime()
  } catch (error) {
    throw check.fault(`schedule is not a cron expression: ${messageOf(error)}`)
  }
}

export function parseGrant(input: unknown, { permissions }: Manifest): Permissions {
  const grant = check.parse(permissionsSchema, input, 'permissions')
  for (const key of lists) {
    const excess = grant[key].find((wanted) => !allows(permissions[key], wanted))
    if (excess !== undefined) throw check.fault(`the manifest does not request ${key} "${excess}"`)
  }
  if (grant.timers && !permissions.timers) throw check.fault('the manifest does not request timers')
  return grant
}
