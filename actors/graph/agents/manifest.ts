// An agent's manifest, and the rule that a grant never exceeds it.
import { Cron } from 'croner'
import { Fault } from 'troupe'
import { Validator, messageOf } from '../validation.ts'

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

export const check: Validator = new Validator(
  (problem) =>
    new Fault('graph-agent-invalid', `Invalid agent: ${problem}`, {
      hint: 'See docs/apps/graph/graph-agents.md.',
    }),
)

export function allows(granted: readonly string[], name: string): boolean {
  return granted.includes('*') || granted.includes(name)
}

export function parseManifest(input: unknown): Manifest {
  const {
    abi = 1,
    description = '',
    permissions = {},
    schedule,
    settings = {},
  } = check.object(input, 'the manifest', ['abi', 'description', 'permissions', 'schedule', 'settings'])
  if (abi !== 1) throw check.fault('abi must be 1')
  const manifest = {
    description: check.text(description, 'description'),
    permissions: parsePermissions(permissions),
    schedule: schedule === undefined ? undefined : check.name(schedule, 'schedule'),
    settings: check.object(settings, 'settings'),
  }
  if (schedule !== undefined && !manifest.permissions.timers)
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
  const grant = parsePermissions(input)
  for (const key of lists) {
    const excess = grant[key].find((name) => !allows(permissions[key], name))
    if (excess !== undefined) throw check.fault(`the manifest does not request ${key} "${excess}"`)
  }
  if (grant.timers && !permissions.timers) throw check.fault('the manifest does not request timers')
  return grant
}

function parsePermissions(input: unknown): Permissions {
  const {
    read,
    write,
    messaging,
    hosts: givenHosts,
    timers = false,
  } = check.object(input, 'permissions', [...lists, 'timers'])
  if (typeof timers !== 'boolean') throw check.fault('timers must be true or false')
  const hosts = check.names(givenHosts, 'hosts').map((host) => host.toLowerCase())
  if (hosts.some((host) => !/^[\w.:[\]-]+$/.test(host)))
    throw check.fault('hosts must be exact names such as example.org')
  return {
    read: check.names(read, 'read'),
    write: check.names(write, 'write'),
    messaging: check.names(messaging, 'messaging'),
    hosts,
    timers,
  }
}
