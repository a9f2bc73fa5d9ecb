// A match is a room: its scores are stored, and its positions are only shown. The lobby is a query.
import { defineApp, defineEntity, Fault } from 'troupe'
import { z } from 'zod'
import { playersMost, randomPoint, step, tickMs } from './rules.ts'
import type { Connection, Disconnection, EntitySelf } from 'troupe'
import type { Player, Point } from './rules.ts'

const initialState = (): { scores: Map<string, number>; playing: number } => ({
  scores: new Map(),
  playing: 0,
})
type Match = EntitySelf<ReturnType<typeof initialState>, {}, unknown, { players: Map<string, Player> }>

const direction = z.int().min(-1).max(1)

export const match = defineEntity('match', {
  state: initialState,
  transient: () => ({ players: new Map<string, Player>() }),
  connections: { graceMs: 15_000, silenceMs: 10_000, frameBytesMax: 200, framesPerSecondMax: 100 },
  index: ({ playing }) => ({ playing }),
  indexVersion: 1,
  view: ({ scores }, viewer, { players }) => ({
    scores: [...scores].toSorted((a, b) => b[1] - a[1]).slice(0, 10),
    players: Array.from(players, ([name, { at }]) => ({ name, isMe: name === viewer.id, ...at })),
    // The other players' coins never leave the server.
    coin: players.get(viewer.id)?.coin ?? null,
  }),
  // After a failover, this puts the connected players back on the field.
  started: (self) => seatPlayers(self),
  on: {
    connected(self, connection: Connection) {
      if (namesIn(self).size > playersMost) throw new Fault('match-denied', 'This match is full')
      seatPlayers(self)
      self.broadcast(`${connection.caller} has joined`, { except: connection })
    },
    disconnected(self, { connection }: Disconnection) {
      seatPlayers(self)
      if (!namesIn(self).has(connection.caller)) self.broadcast(`${connection.caller} has left`)
    },
    steer(self, heading: Point) {
      const player = self.transient.players.get(self.connection?.caller ?? '')
      if (player !== undefined) player.heading = heading
    },
    tick(self) {
      for (const [name, player] of self.transient.players) {
        if (!step(player)) continue
        player.coin = randomPoint(() => self.random())
        self.state.scores.set(name, (self.state.scores.get(name) ?? 0) + 1)
      }
    },
  },
  accepts: { steer: z.object({ x: direction, y: direction }) },
})

/** A user's tabs share one player. */
function namesIn(self: Match): Set<string> {
  return new Set(self.connections.values().map(({ caller }) => caller))
}

/** Makes the players match the connections. An empty match stops its tick, so that it can passivate. */
function seatPlayers(self: Match): void {
  const [names, { players }] = [namesIn(self), self.transient]
  const anywhere = (): Point => randomPoint(() => self.random())
  for (const name of players.keys()) if (!names.has(name)) players.delete(name)
  for (const name of names)
    if (!players.has(name)) players.set(name, { at: anywhere(), heading: { x: 0, y: 0 }, coin: anywhere() })
  self.state.playing = names.size
  if (names.size > 0) self.every(tickMs, 'tick')
  else self.cancel('tick')
}

export const app = defineApp({
  name: 'arena',
  requires: ['identity'],
  entities: [match],
  access: {
    match: [
      { role: 'user', presence: true, watch: true, messages: ['steer'] },
      { role: 'user', query: true },
    ],
  },
  web: { dir: new URL('dist/', import.meta.url) },
})
