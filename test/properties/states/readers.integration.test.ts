// A view shows what was stored and nothing that was refused, and `revert` brings back each stored state exactly.
import { expect, test } from 'vitest'
import { defineApp, startService } from 'troupe'
import { connect } from 'troupe/client'
import { temporaryFolder } from '../../actors/ledger/support.ts'
import { variations } from '../../support/variations.ts'
import { changes, changesOf, described, kinds, stateOf, viewed } from './odd-changes.ts'

test.each(variations(kinds))('a %s state in a view and after a revert', async (kind) => {
  await using service: any = await startService({
    apps: [
      defineApp({ name: 'sample', entities: [viewed], access: { holder: { role: 'user', watch: true } } }),
    ],
    data: temporaryFolder(),
    historyKeepMs: 3_600_000,
    threads: 0,
    log: false,
    http: { listen: '127.0.0.1:0' },
  })
  using client: any = connect(service.url, { token: service.token })
  const { journal } = service.node.runtime.host.durability
  async function compare([at, name]: [number, string]) {
    const [ref, model] = [service.node.entity(viewed, `k${at}`), { ...stateOf(kind), count: 1 }]
    await ref.ask('open', kind)
    const watch = client.entity('holder', `k${at}`).watch()
    const views = watch[Symbol.asyncIterator]()
    const viewWith = async (count) => {
      for (;;) {
        const { value } = await views.next()
        if (value.count >= count) return value
      }
    }
    await viewWith(0)
    if (changes[name].place === undefined) {
      await ref.ask('change', name)
      changes[name].make(model)
    } else {
      await expect(ref.ask('change', name), name).rejects.toThrow(changes[name].place)
      await ref.ask('count')
    }
    // As in a reply to a client, an object without a prototype arrives as an ordinary one.
    expect(await viewWith(1), name).toEqual(model)
    const { seq } = await journal.head(ref.path)
    await ref.ask('reopen', kind)
    await client.call('revert', { actor: ref.path, at: String(seq) })
    expect(await ref.ask('get'), name).toStrictEqual(described(model))
    await ref.ask('count')
    expect(await viewWith(2), name).toEqual({ ...model, count: 2 })
    await views.return()
  }
  const cases = [...changesOf(kind).entries()]
  while (cases.length > 0) await Promise.all(cases.splice(0, 16).map(compare))
})
