// A seeded rolling restart in simulated time, with the real shutdown, real clients and slow handlers.
import { seededRandom } from '../../../../runtime/contracts/random.ts'
import { pause } from '../../../../runtime/time/pause.ts'
import { stopTimeoutMsDefault } from '../../../../node/cluster/shutdown/budgets.ts'
import { SimulatedUsers } from '../../../../scenarios/sim/app/simulated-users.ts'
import { RunRecorder } from '../../../../scenarios/sim/run-recorder.ts'
import { Bank } from '../membership/bank.ts'
import { shop } from './shop.ts'

export const load = [new URL('shop.ts', import.meta.url).pathname]
export const faults = ['none', 'pause', 'kill']

/** The longest pause of a handoff and a second for the move. A fault adds its own length and a failover. */
export const longestWaitMs = { none: 3_000, pause: 8_000, kill: 8_000 }

export function usersOf(cluster, seed = 1) {
  return new SimulatedUsers({
    cluster,
    random: seededRandom(`users ${seed}`),
    recorder: new RunRecorder(() => cluster.clock.now()),
    sleep: (ms) => pause(cluster.clock, ms),
    flaw: (text) => cluster.thrown.push(text),
    troubles: [],
  })
}

/** Only with a fault do the clients retry. Returns what went wrong, and the slowest of the quick requests. */
export async function rollOut(store, fault, seed) {
  await using cluster = new Bank(store, seed, { latencyMs: 1, jitterMs: 2 })
  using users = usersOf(cluster, seed)
  const [{ clock }, random, names] = [cluster, seededRandom(seed), ['a', 'b', 'c', 'd', 'e']]
  if (fault !== 'kill') names.length = 3
  Object.assign(shop, { wait: (ms) => pause(clock, ms), note() {} })
  cluster.database.commitMs = random.integer(20)
  const [asks, problems, counts] = [[], [], Array(40).fill(0)]
  const state = { doing: 'starting', slowest: { ms: 0 } }

  async function start(name) {
    const { node } = await cluster.start(name, { load, threads: seed % 2 })
    node.stopTimeoutMs = stopTimeoutMsDefault
  }
  async function ask(type, key, message, payload) {
    const [sinceMs, { doing }] = [clock.now(), state]
    const entity = users.logins.clientOf(`u${random.integer(6)}`).entity(type, `k${key}`)
    const reply = await entity
      .ask(message, payload, { timeoutMs: 30_000, retry: fault !== 'none' })
      .catch((error) => problems.push(`${doing}: ${error.message}`))
    const ms = clock.now() - sinceMs
    if (type === 'till' && ms > state.slowest.ms) state.slowest = { ms, sinceMs, doing, key }
    return reply
  }
  async function send() {
    for (; state.doing !== 'nothing'; await pause(clock, 50)) {
      const key = random.integer(counts.length)
      counts[key]++
      asks.push(ask('till', key, 'add'))
      if (random.integer(4) === 0) asks.push(ask('oven', asks.length, 'bake', 200 + random.integer(6_000)))
    }
  }

  for (const name of names) await start(name)
  await cluster.advance(2_000)
  asks.push(send())
  const unlucky = names[random.integer(3)]
  for (const name of names.slice(0, 3)) {
    await cluster.advance(2_000 + random.integer(3_000))
    const victim = names.filter((one) => one !== name)[random.integer(names.length - 1)]
    const strikes = name === unlucky ? fault : 'none'
    state.doing = `replacing ${name}${strikes === 'none' ? '' : `, with a ${fault} of ${victim}`}`
    const stopped = cluster.stop(name)
    await cluster.advance(random.integer(3_000))
    if (strikes === 'pause') await cluster.pause(victim, 500 + random.integer(2_000))
    if (strikes === 'kill') cluster.kill(victim)
    await cluster.through(stopped, stopTimeoutMsDefault)
    await start(name)
    if (strikes === 'kill') await start(victim)
  }
  state.doing = 'nothing'
  await cluster.through(Promise.all(asks))
  const next = await cluster.through(Promise.all(counts.map((_, key) => ask('till', key, 'add'))))
  for (const [key, count] of counts.entries())
    if (next[key] !== count + 1) problems.push(`till ${key} has ${next[key] - 1} of ${count}`)
  return { problems: [...problems, ...cluster.thrown], slowest: state.slowest }
}
