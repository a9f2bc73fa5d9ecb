// Academy scenario: a scripted avatar travels from a laptop through a relay to a rented node while nodes are killed.
import { Fault } from 'troupe'
import { defineScenario } from 'troupe/testing'
import type { AvatarSummary, Statement } from 'troupe/academy'

export { app } from 'troupe/academy'

const timeoutMs = 90_000
const code = `
function onStart() { memory.starts = (memory.starts ?? 0) + 1; every(200) }
function onTimer() { memory.ticks = (memory.ticks ?? 0) + 1; memory.node = look().node; memory.items = inventory() }`

interface Details extends AvatarSummary {
  readonly memory: { starts?: number; ticks?: number; node?: string; items?: string[] }
}

export const academy = defineScenario({
  summary: 'An avatar travels from a laptop to a rented node and back while nodes are killed.',
  nodes: 4,
  kinds: { n3: 'proxy', n4: 'local' },
  isDurable: true,
  acts: ['kill'],
  modes: ['local'],
  config: { academy: { billingMs: 500 } },
  promise: '1 avatar on n4 with apple and pebble; 0 items lost; rent paid; accounts balanced',

  async play(stage) {
    const { node } = stage
    const call = async <T>(name: string, input = {}) => (await node.apps.call(name, input)) as T
    const show = () => call<Details>('avatar show', { name: 'scout' })
    const type = (line: string) => call('avatar do', { name: 'scout', line })
    const retry = (what: string, work: () => Promise<unknown>) =>
      stage.until(what, () => work().then(() => true), timeoutMs)

    const hasPaidRent = async () =>
      (await call<Statement>('academy account')).entries.some(({ memo }) => memo === 'rent on n1')

    let ticks = 0
    async function runsOn(...hosts: string[]): Promise<void> {
      const before = ticks
      let host = ''
      const hasTicked = async () => {
        const { memory, node: current } = await show()
        if ((memory.ticks ?? 0) < ticks || (memory.starts ?? 1) !== 1)
          throw new Error('The avatar lost memory or started twice')
        ticks = memory.ticks ?? 0
        host = current ?? ''
        return hosts.includes(host) && memory.node === host && ticks > before + 3
      }
      await stage.until(`a timer on ${hosts.join(' or ')}`, hasTicked, timeoutMs)
      stage.say(`scout runs on ${host} and has counted ${ticks} timer events`)
    }

    /** Kills a node while the avatar moves, and restarts it. The move continues afterwards. */
    async function travelAndKill(target: string, victim: string): Promise<void> {
      const moving = type(`travel ${target}`).catch((error: unknown) =>
        stage.say(Fault.wrap(error, 'move-failed', 'Cannot travel').message),
      )
      await stage.wait(20)
      await stage.kill(victim)
      await stage.start(victim)
      await moving
      await retry('the departure', () => type(`travel ${target}`))
      await runsOn(target)
    }

    await retry('the registration of the laptop', () =>
      call('academy node set', { name: 'n4', owner: 'system' }),
    )
    await call('avatar create', { name: 'scout' })
    await call('academy node set', { name: 'n1', price: 5 })
    for (const line of ['take pebble', 'go east', 'take apple']) await type(line)
    const before = await call<{ items: number }>('academy audit')
    await retry('the deployment', () => call('avatar deploy', { name: 'scout', code }))
    await retry('the move to the laptop', () => type('home'))
    await runsOn('n4')

    await travelAndKill('n3', 'n4')
    // n1 started first, so it also runs the coordinator.
    await travelAndKill('n1', 'n1')
    await stage.kill('n4')
    await runsOn('n1')
    await stage.until('the rent', hasPaidRent, timeoutMs)
    await stage.start('n4')
    await retry('the call home', () => type('home'))
    await runsOn('n4')

    const { total } = await node.admin.actors({ definition: 'academy-avatar' })
    const { node: host, memory } = await show()
    const audit = await call<{ items: number; lostItems: number; isBalanced: boolean }>('academy audit')
    return [
      `${total} avatar on ${host} with ${memory.items?.join(' and ')}`,
      `${before.items - audit.items + audit.lostItems} items lost`,
      (await hasPaidRent()) ? 'rent paid' : 'no rent paid',
      audit.isBalanced ? 'accounts balanced' : 'accounts not balanced',
    ].join('; ')
  },
})
