// What a room learns of a caller who joins.
import type { Caller } from '../../../commands/framework/access.ts'
import type { Node } from '../../../node.ts'
import type { Applicant } from '../../../features/rooms/room-protocol.ts'

/** Attributes that cannot be stored, such as a library's session, stay behind. */
export function identityOf(
  { apps, runtime }: Node,
  caller: Caller,
): Pick<Applicant, 'caller' | 'roles' | 'attributes'> {
  const attributes = Object.entries(caller.attributes ?? {}).filter(
    ([, value]) => runtime.host.findPayloadProblem(value) === undefined,
  )
  return {
    caller: caller.id,
    roles: [...apps.access.rolesOf(caller)],
    ...(attributes.length > 0 && { attributes: Object.fromEntries(attributes) }),
  }
}
