// A board of notes for each user, whose token is the user's name.
import { defineApp, defineEntity, defineRead, defineWorkflow } from 'troupe'
import { z } from 'zod'

const board = defineEntity('board', {
  state: () => ({ notes: [] as string[], due: new Date(0) }),
  view: (state) => state,
  index: ({ notes }) => ({ size: notes.length }),
  accepts: {
    echo: z.any(),
    add: z.string().min(1),
    plan: z.object({ due: z.coerce.date() }).meta({ id: 'Plan' }),
  },
  on: {
    add: ({ state }, note: string) => state.notes.push(note),
    plan: ({ state }, { due }: { due: Date }) => (state.due = due),
    echo: (_, bytes: Uint8Array) => bytes,
  },
})
const double = defineWorkflow(
  'double',
  async (flow, value: number) => await flow.step('double', () => 2 * value),
  { accepts: { start: z.any() } },
)
const myNotes = defineRead({
  name: 'my notes',
  role: 'user',
  input: z.object({ order: z.enum(['oldest', 'newest']).optional() }),
  async run({ order }, { caller, get }) {
    const notes = (await get(board, caller.id))?.notes ?? []
    return order === 'newest' ? notes.toReversed() : notes
  },
})

export const app = defineApp({
  name: 'notes',
  entities: [board, double],
  commands: [myNotes],
  auth: () => ({ authenticate: (id) => ({ id, kind: 'user', roles: [] }) }),
  access: {
    board: {
      role: 'user',
      messages: ['add', 'plan', 'echo'],
      watch: true,
      query: () => ({}),
      allows: ({ caller, key }) => key.startsWith(caller.id),
    },
    double: { role: 'user', messages: ['start', 'ended'] },
  },
})
