// Another app on a school's nodes.
import { defineApp, defineCommand, defineEntity } from 'troupe'

const grade = defineEntity('grade', { state: () => ({ mark: 'B' }), on: { read: ({ state }) => state.mark } })
const read = defineCommand({
  name: 'grades read',
  summary: 'Read a grade from code on this node.',
  role: 'admin',
  run: (_, { node }) => node.entity(grade, 'ada').ask('read'),
})

export const app = defineApp({ name: 'grades', requires: ['academy'], entities: [grade], commands: [read] })
