// The coordinator's side of the operator's `info` and `move`, which treats a move as the avatar's own journey.
import { avatarPath } from '../avatar/protocol.ts'
import { fail } from '../text.ts'
import { travel } from '../world/actions.ts'
import { findAvatar } from '../world/avatars.ts'
import { findNode, refusal } from '../world/nodes.ts'
import type { AppMove } from 'troupe'
import type { Coordinator } from './coordinator.ts'

interface Request {
  readonly id: string
  readonly input: unknown
}

export function findAvatarPath({ world }: Coordinator, { input }: Request): Promise<string> {
  return Promise.resolve(avatarPath(findAvatar(world, String(input)).id))
}

export async function moveAvatar(coordinator: Coordinator, request: Request): Promise<void> {
  const { world } = coordinator
  const { path, node, isDryRun } = request.input as AppMove
  const id = path.slice(avatarPath('').length)
  await coordinator.transactOnce(request.id, () => {
    const avatar =
      world.avatars.get(id) ??
      fail('move-refused', `Cannot move "${path}": the avatar is deleted`, 'See "avatar list".')
    const target = findNode(world, node)
    const reason = avatar.node === target.id ? undefined : refusal(world, target, avatar)
    if (reason !== undefined)
      fail(
        'move-refused',
        `Cannot move ${avatar.name}: the node ${node} ${reason}`,
        'See "academy node list".',
      )
    return isDryRun ? '' : travel(world, avatar, target)
  })
  const problem = isDryRun ? undefined : await coordinator.driver(id).settle()
  if (problem !== undefined)
    fail(
      'move-busy',
      `"${path}" has not reached "${node}" yet: ${problem}`,
      'The academy keeps trying; see "avatar show".',
    )
}
