// Checks that the connections which a simulated app's entities have stored are exactly the open sockets.
import { hasEnded, memberOf } from '../../../../node/features/rooms/members.ts'
import { opened } from '../simulated-wire.ts'
import { readLive, readStored, storedEntities } from '../stored-entities.ts'
import type { Arena } from '../../workloads/story.ts'
import type { SimulatedUsers } from '../simulated-users.ts'

/** Longer than a thread takes to notice that a node with sockets is lost. */
const noticeMs = 8_000

/** Shortens the waits that a test should not have to sit out: for half-open sockets, and for a roll call. */
export async function settleConnections(arena: Arena, users: SimulatedUsers): Promise<void> {
  const rooms = storedEntities(arena).filter(({ definition }) => definition.isRoom)
  if (rooms.length === 0) return
  for (const wire of [...users.sockets, ...users.wires]) if (wire.readyState > opened) wire.reset()
  await Promise.all(rooms.map(readLive))
  await arena.sleep(noticeMs)
}

/** Each problem begins with its subject and a colon. @param stuck the paths with stuck work */
export async function checkConnections(
  arena: Arena,
  users: SimulatedUsers,
  stuck: readonly string[],
): Promise<string[]> {
  const problems: string[] = []
  for (const entity of storedEntities(arena).filter(({ definition }) => definition.isRoom)) {
    const { path } = entity
    const members = [...(await readStored(entity)).deliveryState.internal.values()].flatMap(
      (timer) => memberOf(timer) ?? [],
    )
    const online = members.filter(({ status }) => status === 'online').length
    const open =
      users.wires.filter((wire) => wire.readyState === opened && wire.entity === path).length +
      users.sockets.flatMap(({ operations }) => [...operations.values()]).filter(({ room }) => room === path)
        .length
    if (online !== open)
      problems.push(`the connections of ${path}: ${online} are online, but ${open} sockets are open`)
    if (members.some(hasEnded) && !stuck.includes(path))
      problems.push(`a connection of ${path}: it has ended without "disconnected"`)
  }
  return problems
}
