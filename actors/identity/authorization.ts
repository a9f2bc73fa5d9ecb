// Combines roles, project roles and policies into one access decision.
import { includesRole } from './roles.ts'
import type { Caller, Node } from 'troupe'
import type { Decision, Policies, PolicyRequest } from './policies.ts'

const protectedPaths = /^(identity|ledger|ledger-tile)\//

export function decide(
  node: Node,
  policies: Policies,
  caller: Caller,
  request: PolicyRequest,
): Decision | Promise<Decision> {
  const { action, role, project, resource = '' } = request
  const roles = node.apps.roles.of(caller)
  // An administrator can always undo a policy.
  if (roles.has('admin') && action.startsWith('policy '))
    return { isAllowed: true, reasons: ['roles'], errors: [] }
  if (!roles.has('admin') && role === 'operate' && project === undefined && protectedPaths.test(resource)) {
    return {
      isAllowed: false,
      reasons: ['only administrators control identity and ledger actors'],
      errors: [],
    }
  }
  const hasRole =
    project === undefined
      ? roles.has(role) || roles.has('admin')
      : hasProjectRole(node, caller, role, project)
  return policies.decide({ ...caller, roles: [...roles] }, request, hasRole)
}

/** Whether the caller has the role globally or as `ROLE@PROJECT`. Use it to filter lists; it ignores policies. */
export function hasProjectRole(node: Node, caller: Caller, role: string, project: string): boolean {
  return (
    caller.kind !== 'anonymous' &&
    caller.tenant === undefined &&
    includesRole(node, caller.roles, `${role}@${project}`)
  )
}

/** Checks a project role and the policies, and audits a denial. Rejects with `auth-required` or `access-denied`. */
export function authorizeProject(
  node: Node,
  caller: Caller,
  request: PolicyRequest & { project: string },
): Promise<void> {
  return node.apps.authorize(caller, { resource: request.project, ...request })
}
