// The supervision tree of the drill. The nodes of an existing cluster load this module.
import { defineActor, defineSupervisor } from 'troupe'

export const pumpNames: readonly string[] = ['inlet', 'outlet']

export const pump = defineActor('drill-pump', {
  state: () => ({ strokes: 0 }),
  events: { stroked: (state) => void state.strokes++ },
  on: {
    async stroke(self) {
      await self.persist('stroked')
      return self.state.strokes
    },
    strokes: ({ state }) => state.strokes,
  },
})

export const plant = defineSupervisor('drill-plant', {
  children: pumpNames.map((name) => ({ name, actor: pump })),
})
