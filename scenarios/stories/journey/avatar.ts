// A durable actor that can move to any kind of node, including a laptop.
import { defineActor } from 'troupe'

export const avatar = defineActor('avatar', {
  moves: 'anywhere',
  state: () => ({ lessons: 0 }),
  events: {
    learnt(state, lesson: number) {
      state.lessons = lesson
    },
  },
  on: {
    /** Accepts lessons only in sequence and ignores duplicates. */
    async learn(self, lesson: number) {
      if (lesson === self.state.lessons + 1) await self.persist('learnt', lesson)
      return self.state.lessons
    },
  },
})
