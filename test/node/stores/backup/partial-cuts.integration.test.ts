// The cuts that a continuous backup takes while some roots are unavailable, and what a restore makes of them.
import { existsSync } from 'node:fs'
import { expect, test, vi } from 'vitest'
import { restoreTask } from '../../../../node/commands/built-in/backup/backup-tasks.ts'
import { SystemClock } from '../../../../node/platform/system/system-clock.ts'
import { Writer } from '../../../../node/stores/backup/continuous/writer.ts'
import { openSite } from './site.ts'

test('the last whole cut outlasts the retention, until there is a newer one', async () => {
  const site = openSite()
  const machine = await site.serve(undefined, 60_000)
  const check = (input = {}) =>
    (restoreTask as any).run(
      { backup: site.to, passphraseFile: site.passphrases[0], check: true, ...input },
      { clock: new SystemClock(), signal: new AbortController().signal },
    )
  const saveFor = async (text: string) => {
    for (let round = 0; round < 16; round++) {
      await machine.note('ada', `${text} ${round}`)
      await site.runFor(10_000, machine)
    }
    await machine.backup.check()
  }
  const wholeAt = await machine.save('whole')
  const missing = [{ node: 'c', shards: [], roots: ['starts/c'] }]
  const commit = Object.getOwnPropertyDescriptor(Writer.prototype, 'commit')!.value
  const partial = vi.spyOn(Writer.prototype, 'commit').mockImplementation(function (
    this: Writer,
    cut,
    offsets,
  ) {
    return commit.call(this, { ...cut, missing }, offsets)
  })
  await saveFor('partial')
  expect(await check()).toMatchObject({ missing, wholeAt })
  expect((await site.store.list('cuts/')).size).toBeLessThan(15)
  const journal = site.newPath()
  await expect(site.restore({ journal })).rejects.toMatchObject({
    code: 'backup-incomplete',
    message: expect.stringContaining('starts/c'),
    hint: expect.stringMatching(`--allow-partial.*--at ${wholeAt}`),
  })
  expect(existsSync(journal)).toBe(false)
  expect(await site.restoredNotes(undefined, { allowPartial: true })).toMatchObject({ ada: 'partial 15' })
  expect(await site.restoredNotes(wholeAt)).toMatchObject({ ada: 'whole' })
  expect(await check({ node: 'c' })).toMatchObject({ at: wholeAt, missing: [] })
  await expect(check({ node: 'c', wholeCluster: true })).rejects.toMatchObject({ code: 'node-unknown' })
  partial.mockRestore()
  await saveFor('whole again')
  expect(await check()).not.toHaveProperty('wholeAt')
  await expect(check({ at: wholeAt })).rejects.toMatchObject({ code: 'record-unknown' })
})
