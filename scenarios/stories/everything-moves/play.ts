// A healing loop, two voters and an avatar are inspected, moved and killed during an incident, a vote and a script. Then their node is.
import { defineApp, defineEntity } from 'troupe'
import { governance } from 'troupe/governance'
import { healing } from 'troupe/healing'
import { defineScenario } from 'troupe/testing'
import { follow, quickHealing } from '../self-heal/incidents.ts'
import type { HealingStatus, NodeStatus, Requested } from 'troupe/healing'
import type { Stage } from 'troupe/testing'

const timeoutMs = 60_000
const traceMs = 3_000
const actors = ['healing/loop', 'governance-voter/careful', 'admin', 'scout']
const code = `
function onStart() { memory.starts = (memory.starts ?? 0) + 1; every(200) }
function onTimer() { memory.ticks = (memory.ticks ?? 0) + 1 }`

interface Scout {
  readonly node: string
  readonly memory: { readonly starts?: number; readonly ticks?: number }
}

const valve = defineEntity('valve', {
  state: () => ({ repairs: 0 }),
  on: { repair: ({ state }) => ++state.repairs, repairs: ({ state }) => state.repairs },
})

export const app = defineApp({
  name: 'boiler',
  requires: ['healing', 'academy'],
  entities: [valve],
  start({ node }) {
    const run = (): Promise<number> => node.entity(valve, 'main').ask('repair', undefined, { timeoutMs })
    healing(node).addAction({ name: 'repair-valve', risk: 'high', run })
  },
})

export const everythingMoves = defineScenario({
  summary: 'A healing loop, a voter and an avatar are moved and killed in the middle of their work.',
  nodes: 3,
  isDurable: true,
  acts: ['kill'],
  modes: ['sim', 'local'],
  config: {
    healing: quickHealing,
    governance: {
      voters: [{ name: 'admin' }, { name: 'careful', policy: "function vote() { return 'yes' }" }],
    },
  },
  promise: '1 repair after 2 ballots; scout started 1 time and kept its memory',

  async play(stage) {
    const { node } = stage
    const { apps } = node
    await apps.call('avatar create', { name: 'scout' })
    await apps.call('avatar deploy', { name: 'scout', code })
    const { incident, proposal } = await apps.call<Requested & { proposal: string }>('healing run', {
      action: 'repair-valve',
    })
    const ballots = async (): Promise<number> => (await governance(node).get(proposal)).ballots.length
    await stage.until("the policy's ballot", async () => (await ballots()) === 1, timeoutMs)
    let scout = await nextTicks(stage)

    for (const actor of [...actors, 'n1', 'academy/coordinator']) await inspectAndKill(stage, actor)
    const { reply } = await apps.call<{ reply: { id: string }[] }>('ask', {
      actor: 'admin',
      message: 'waiting',
    })
    if (reply[0]?.id !== proposal) throw new Error('The voter does not know what waits for it')
    scout = await nextTicks(stage, scout)
    for (const to of ['n2', 'n3']) {
      for (const actor of actors) await apps.call('move', { actor, to, timeout: timeoutMs })
      scout = await nextTicks(stage, scout)
      const { leader } = await apps.call<HealingStatus>('healing status')
      if (leader !== to || scout.node !== to) throw new Error(`The moves to ${to} did not last`)
      stage.say(`the loop, the voters and the avatar are on ${to}`)
    }

    const host = node.lookup<{ status(): NodeStatus }>('healing/node/n3')
    const { name, health } = await host.ask('status')
    stage.say(`the actor of ${name} reports the health "${health}"`)
    const ended = Promise.all(
      [host, node.lookup('n3/node$0')].map((ref) => new Promise((resolve) => ref.watch(resolve))),
    )
    await stage.kill('n3')
    await ended
    stage.say('watching that actor has reported the loss of n3')
    await stage.start('n3')
    scout = await nextTicks(stage, scout)

    await governance(node).vote(proposal, { voter: 'admin', choice: 'yes' })
    await follow(stage, incident)
    const repairs = await node.entity(valve, 'main').ask('repairs')
    return `${repairs} repair after ${await ballots()} ballots; scout started ${scout.memory.starts} time and kept its memory`
  },
})

/** Each command takes the name, and the trace shows what the kill did. */
async function inspectAndKill(stage: Stage, name: string): Promise<void> {
  const { apps } = stage.node
  const { path } = await apps.call<{ path: string }>('info', { actor: name })
  const { branches } = await apps.call<{ branches: { path: string }[] }>('tree', { path: name })
  if (!branches.some((branch) => branch.path === path)) throw new Error(`The tree of ${name} lacks ${path}`)
  const input = { actor: name, message: 'none', for: traceMs }
  const steps = Array.fromAsync(apps.get('boiler').stream<{ kind: string }>('trace', input))
  await stage.wait(traceMs / 2)
  await apps.call('kill', { actor: name })
  if (!(await steps).some(({ kind }) => kind === 'halted' || kind === 'killed'))
    throw new Error(`The trace of ${name} lacks its kill`)
  stage.say(`killed ${name}`)
}

async function nextTicks(stage: Stage, earlier?: Scout): Promise<Scout> {
  const before = earlier?.memory.ticks ?? 0
  let scout: Scout | undefined
  const hasTicked = async (): Promise<boolean> => {
    await stage.wait(200)
    scout = await stage.node.apps.call<Scout>('avatar show', { name: 'scout' })
    const { ticks = 0 } = scout.memory
    if (ticks < before) throw new Error('The avatar has lost memory')
    return ticks > before + 3
  }
  await stage.until("the avatar's timer", hasTicked, timeoutMs)
  return scout as Scout
}
