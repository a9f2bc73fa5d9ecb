// Decides whose account a teacher may manage.
import { identity } from 'troupe/identity'
import { fail } from '../text.ts'
import { classOf } from '../world/classes.ts'
import type { OperationContext } from './operation.ts'

/** The roles that registration can give, and the one that every account has. Any other makes an account staff, even if it has joined a class. */
const pupilRoles = new Set(['player', 'developer', 'user'])

/** Returns the exact name of a pupil in one of the caller's classes. Throws `owner-denied` `user-unknown`. */
export async function ownPupil(
  given: string,
  { coordinator, world, user }: OperationContext,
): Promise<string> {
  await coordinator.users.refresh()
  const { id: name, roles } = await identity(coordinator.node).user(given)
  const joined = classOf(world, name)
  if (joined === undefined || (joined.teacher !== user.id && !user.isAdmin))
    fail('owner-denied', `${name} is not in a class of yours`, 'Ask their teacher or an administrator.')
  if (!roles.every((role) => pupilRoles.has(role)))
    fail(
      'owner-denied',
      `${name} is a staff account`,
      'An administrator can manage it with the "user" commands.',
    )
  return name
}
