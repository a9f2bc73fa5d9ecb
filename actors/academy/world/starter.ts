// The shared world of a new academy. A shared entity of the same name replaces one of these.
import type { Entity, EntitySpec, EntityType } from './records.ts'

function shared(type: EntityType, id: string, spec: EntitySpec): Entity {
  return { id, type, spec, owner: '', source: 'starter' }
}

export const starterEntities: readonly Entity[] = [
  shared('location', 'plaza', {
    name: 'Plaza',
    description: 'A sunny square where every avatar starts. Try "talk guide".',
    exits: { north: 'school', east: 'market', west: 'workshop' },
  }),
  shared('location', 'school', {
    name: 'School',
    description: 'Five exercises are written on the board. Type "lessons" to read them.',
    exits: { south: 'plaza' },
  }),
  shared('location', 'market', {
    name: 'Market',
    description: 'Avatars meet between the stalls to trade.',
    exits: { west: 'plaza' },
  }),
  shared('location', 'workshop', {
    name: 'Workshop',
    description: 'Any developer may place NPCs and items here.',
    exits: { east: 'plaza' },
    open: true,
  }),
  shared('npc', 'guide', {
    name: 'guide',
    description: 'The guide carries a map of all nodes.',
    location: 'plaza',
    greeting: 'Welcome! Type "go north" to find the school.',
    topics: {
      code: 'Write functions in the editor and press Deploy. They keep running when you leave.',
      travel: '"nodes" lists the computers of this academy, and "travel NODE" moves you to one.',
      credits: 'Lessons earn credits, and some nodes charge rent.',
    },
  }),
  shared('npc', 'tutor', {
    name: 'tutor',
    description: 'The tutor is reading code.',
    location: 'school',
    greeting: 'I check all five lessons each time you deploy.',
    topics: {
      memory: 'Variables are reset when you travel. What you put in the object "memory" is kept.',
      errors: 'Errors appear in the terminal with their line number. Use console.log to see values.',
    },
  }),
  shared('item', 'pebble', { name: 'pebble', description: 'Smooth and grey.', location: 'plaza', count: 50 }),
  shared('item', 'apple', { name: 'apple', description: 'Red and crisp.', location: 'market', count: 50 }),
  shared('item', 'gem', {
    name: 'gem',
    description: 'Rare, and good for a trade.',
    location: 'workshop',
    count: 5,
  }),
]
