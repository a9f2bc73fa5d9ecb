// Keeps a command that other code calls within the scope of that code.
import { tenantDenied } from '../../runtime/cell/tenants/tenancy.ts'
import { escapeText } from '../../runtime/faults/escape.ts'
import type { Scope } from '../../runtime/cell/tenants/scope.ts'

interface Called {
  readonly name: string
  readonly takesTenant?: boolean
  /** Only an app's command has it. */
  readonly admit?: unknown
}

/** The built-in commands that concern only the tenant in their input. */
const tenantCommands: ReadonlySet<string> = new Set(['tenant erase', 'tenant export'])

/** Adds the tenant of the calling code to the input. @throws {Fault} `tenant-denied` */
export function nestedInput(outer: Scope, { name, takesTenant, admit }: Called, given: object): object {
  if (outer.kind === 'all') return given
  const hint = "Call it in code that is declared with tenant: 'all'."
  if (admit === undefined && !tenantCommands.has(name)) {
    // It only counts the entities of each type.
    if (outer.kind === 'none' && name === 'entities') return given
    throw tenantDenied(`call the operators' command "${name}"`, outer, hint)
  }
  if (admit !== undefined && takesTenant !== true) return given
  const { tenant } = given as { readonly tenant?: unknown }
  if (outer.kind === 'tenant' && (tenant ?? outer.tenant) === outer.tenant)
    return { ...given, tenant: outer.tenant }
  throw tenantDenied(`call "${name}" in the tenant "${escapeText(String(tenant), 120)}"`, outer, hint)
}

/** A call never widens the scope. Undefined for a built-in command. */
export function nestedScope(outer: Scope, own: Scope | undefined): Scope | undefined {
  return own?.kind === 'all' ? outer : own
}
