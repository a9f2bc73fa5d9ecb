// Adds a greeter, and a courier that walks between locations on different nodes.
import type { DemoContext } from 'troupe'
import type { NodeSummary } from './world/views.ts'

export const config = { laptops: 'confined' }

const greeter = `function onStart() {
  say('Hello!')
}

function onEnter({ name }) {
  memory.visits = (memory.visits ?? 0) + 1
  say('Welcome, ' + name + '. You are visitor ' + memory.visits + '.')
}
`

export async function seed({ call }: DemoContext): Promise<void> {
  const route = ['plaza']
  for (const { name } of await call<NodeSummary[]>('academy node list')) {
    const spec = {
      name: `Station ${name}`,
      description: `This location is on the node ${name}.`,
      node: name,
      exits: { out: 'plaza' },
    }
    await call('academy entity put', {
      type: 'location',
      name: `station-${name}`,
      file: JSON.stringify(spec),
      shared: true,
    })
    await call('academy node set', { name, price: 1 })
    route.push(`station-${name}`)
  }
  const courier = `const route = ${JSON.stringify(route)}

function onStart() {
  every(8000)
}

function onTimer() {
  memory.steps = (memory.steps ?? 0) + 1
  go(route[memory.steps % route.length])
}
`
  for (const [name, code] of Object.entries({ greeter, courier })) {
    await call('avatar create', { name })
    await call('avatar deploy', { name, code })
  }
  await call('academy library publish', { id: 'guide' })
}
