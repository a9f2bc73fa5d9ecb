// Each command that takes an actor gives the same result while that actor keeps moving between threads and nodes.
import { expect, test } from 'vitest'
import { actorParameter } from '../../../../node/commands/built-in/actors/resolve-name.ts'
import { builtInCommands } from '../../../../node/commands/built-in/registry.ts'
import { pause } from '../../../../runtime/time/pause.ts'
import { openCluster } from './cluster.ts'
import { rover } from './rover.ts'

const route = [{ node: 'b' }, { thread: 0 }, { node: 'c' }, { thread: 2 }, { node: 'a' }, { thread: 0 }]
/** Values for the required parameters, and short durations. */
const values = { message: 'ping', definition: 'rover', for: 20, count: 1, every: 100, near: 'rover' }
/** `move` competes with the test's own moves, and `spawn` places another actor. */
const commands = builtInCommands.filter(
  (one) => actorParameter(one) !== undefined && !['move', 'spawn'].includes(one.name),
)

/** Leaves out what tells where and when. */
function essence(result) {
  const kept = [
    'path',
    'status',
    'reply',
    'state',
    'exit',
    'cause',
    'definition',
    'actors',
    'branches',
    'isNew',
    'waiting',
  ]
  return JSON.stringify(result, kept)
}

/** A command whose actor is optional runs also without it, and must then show the actor equally often. */
const cases = commands.flatMap((command) => {
  const isOptional = command.parameters[actorParameter(command)].isRequired !== true
  const named = [command.name, command, true]
  return isOptional && command.answers === 'once'
    ? [named, [`${command.name} of all`, command, false]]
    : [named]
})

async function run(node, command, actor, isNamed) {
  const input = Object.fromEntries(
    Object.entries(command.parameters).flatMap(([key, { isRequired, kind, min = 0 }]) =>
      (isRequired || kind === 'duration' || key === 'count') && key in values
        ? [[key, kind === 'duration' ? Math.max(min, values[key]) : values[key]]]
        : [],
    ),
  )
  const bound = await node.apps.runner.find(command.name)
  try {
    const results = await Array.fromAsync(
      await node.apps.runner.open(
        bound,
        { ...input, ...(isNamed && { [actorParameter(command)]: actor }) },
        {},
      ),
    )
    if (!isNamed) return JSON.stringify(results).split(`"path":"${actor}"`).length - 1
    // The streams rightly show the moves themselves.
    return command.answers === 'stream'
      ? 'streams'
      : essence(results)
          .replaceAll(actor, 'ACTOR')
          .replace(/"waiting":\d+/, '')
  } catch (fault) {
    return fault.code
  }
}

test.each(cases)('%s', async (_, command, isNamed) => {
  await using opened = await openCluster()
  const { cluster, nodes } = opened
  const outcomes = new Set()
  let moves = 0
  await cluster.through(nodes.a.spawn(rover, 'still'))
  const expected = await cluster.through(run(nodes.a, command, 'still', isNamed))
  for (let round = 0; round < 12; round++) {
    const path = `rover-${round}`
    await cluster.through(nodes.a.spawn(rover, path))
    let isOver = false
    const moving = (async () => {
      for (let stop = 0; !isOver; stop++) {
        // A sample of `top` needs one whole interval in one thread.
        if (command.name === 'top' && stop % 4 === 3) await pause(cluster.clock, 3 * values.every)
        const { node, thread } = route[stop % route.length]
        await nodes.a.apps.call('move', { actor: path, to: node ?? String(thread) }).then(
          () => moves++,
          () => pause(cluster.clock, 1),
        )
      }
    })()
    await cluster.advance(round * 2.5)
    outcomes.add(await cluster.through(run(nodes['abc'[round % 3]], command, path, isNamed)))
    isOver = true
    await cluster.through(moving)
  }
  expect(moves).toBeGreaterThan(12)
  expect([...outcomes]).toEqual([expected])
})
