// Users message, watch and query an entity whose access rule asks that entity.
import { setTimeout as sleep } from 'node:timers/promises'
import { defineEntity } from 'troupe'
import { pick } from '../values.ts'
import { firstValueOf, outcomeOf, patient, serve, until } from './support.ts'
import type { Run } from './support.ts'

export async function access({ random, rounds, observe }: Run) {
  let watch
  const job = defineEntity('job', {
    state: () => ({ members: ['ada'], done: 0 }),
    view: ({ done }, viewer) => ({ done, viewer: viewer.id }),
    index: ({ members }) => ({ size: members.length }),
    readOnly: ['read-only'],
    on: {
      exclusive: ({ state }) => state.members,
      'read-only': ({ state }) => state.members,
      admit: ({ state }, members) => void (state.members = members),
      /** Takes time until the watcher has seen a step, and tells whether it has. */
      async step({ state }) {
        if (watch.state.value?.done === 0) await sleep(50)
        state.done++
        return watch.state.value?.done > 0
      },
    },
  })
  const allows = async ({ caller, key, entity }) =>
    (await entity(job, key).ask(key, undefined, patient)).includes(caller.id)
  const rule = { role: 'user', watch: true, query: true, messages: ['admit'], allows }
  await using service = await serve({ entities: [job], access: { job: rule } })
  const handlers = ['exclusive', 'read-only']
  for (const key of handlers) {
    watch = service.ada.entity('job', key).watch()
    const opened = watch
    await until(() => opened.state.status === 'live')
    const steps = Array.from({ length: 60 }, () =>
      service.node.entity(job, key).ask('step', undefined, patient),
    )
    observe(
      `progress shows while the mailbox is long, with the ${key} handler`,
      (await Promise.all(steps)).at(-1),
    )
    watch.close()
  }
  for (let step = 0; step < 12 * rounds; step++) {
    const [user, key] = [pick(random, ['ada', 'bo']), pick(random, handlers)]
    const members = pick(random, [['ada'], ['bo'], ['ada', 'bo']])
    const entity = service[user].entity('job', key)
    observe(`${user} admits ${members.join()} to ${key}`, [
      await outcomeOf(entity.ask('admit', members, patient)),
      await outcomeOf(entity.ask('step')),
      await firstValueOf(entity.watch()),
      (await service[user].query('job', patient)).rows,
    ])
  }
}
