// A durable actor whose state holds one object in two places.
import { defineActor } from '../../../index.ts'

export const game = defineActor('game', {
  snapshots: { every: 5 },
  child: { restart: 'permanent' },
  state: () => ({ players: [] as { score: number }[], current: { score: 0 } }),
  events: {
    joined: (state) => void state.players.push(state.current),
    scored: (state) => void state.current.score++,
  },
  on: {
    join: (self) => self.persist('joined'),
    score: (self) => self.persist('scored'),
    total: (self) => self.state.players[0]?.score,
  },
})
