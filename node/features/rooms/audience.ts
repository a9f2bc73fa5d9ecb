// Groups the receivers of a room's message, so that it is encoded once for each protocol, and sent once to each node.
import type { Member } from './members.ts'
import type { LinkId } from './room-protocol.ts'

export type Audience = readonly {
  readonly isRaw: boolean
  readonly links: readonly { readonly link: LinkId; readonly sockets: readonly number[] }[]
}[]

export function audienceOf(members: readonly Member[]): Audience {
  const byProtocol = Map.groupBy(members, ({ isRaw }) => isRaw)
  return Array.from(byProtocol, ([isRaw, alike]) => {
    const byLink = Map.groupBy(alike, ({ link }) => link)
    const links = Array.from(byLink, ([link, linked]) => ({
      link,
      sockets: linked.map(({ socket }) => socket),
    }))
    return { isRaw, links }
  })
}
