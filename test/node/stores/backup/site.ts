// Services that share one backup location, with clocks that a test moves.
import * as fs from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { startNode } from 'troupe'
import { onTestFinished, vi } from 'vitest'
import { objectStore } from '../../../../node/stores/backup/continuous/object-store.ts'
import { restoreTask } from '../../../../node/commands/built-in/backup/backup-tasks.ts'
import { AppClock } from '../../../../node/platform/app-clock.ts'
import { SystemClock } from '../../../../node/platform/system/system-clock.ts'
import { ContinuousBackup } from '../../../../node/service/recovery/continuous-backup.ts'
import { FileCipher } from '../../../../node/cluster/trust/file-cipher.ts'
import { serveInProcess } from '../../../support/serve.ts'
import { account, app } from './bank-app.ts'
import type { Recovery } from '../../../../node/service/recovery/recovery.ts'

export type Site = ReturnType<typeof openSite>
export type Machine = Awaited<ReturnType<Site['serve']>>

/** The backup's timers do not run, so that a test decides what happens when. `runFor` does their work. */
export function openSite(location?: string) {
  const folder = fs.mkdtempSync(join(tmpdir(), 'troupe-site-'))
  const to = location ?? join(folder, 'bucket')
  const time = { passedMs: 0, wrongByMs: 0 }
  const derive = FileCipher.derive.bind(FileCipher)
  vi.spyOn(FileCipher, 'derive').mockImplementation((text, params) => derive(text, { ...params, power: 4 }))
  vi.spyOn(AppClock.prototype, 'now').mockImplementation(() => performance.now() + time.passedMs)
  vi.spyOn(AppClock.prototype, 'wall').mockImplementation(() => Date.now() + time.passedMs + time.wrongByMs)
  vi.spyOn(ContinuousBackup.prototype, 'start').mockReturnValue()
  onTestFinished(() => {
    vi.restoreAllMocks()
    fs.rmSync(folder, { recursive: true })
  })
  let count = 0
  const newPath = () => join(folder, `path-${++count}`)
  const passphrases: string[] = []
  function changePassphrase() {
    passphrases.unshift(newPath())
    fs.writeFileSync(passphrases[0]!, `the passphrase number ${count}`, { mode: 0o600 })
  }
  changePassphrase()

  async function serve(data = newPath(), keepMs?: number) {
    const [passphraseFile, previousPassphraseFile] = passphrases
    const service = await serveInProcess({
      apps: [app],
      data,
      log: { level: 'silent' },
      backup: { to, keepMs, passphraseFile, previousPassphraseFile },
    })
    onTestFinished(service.stop)
    const backup = service.node.apps.stateOf<Recovery>('service').backup!
    await backup.keepLease().catch(() => undefined)
    const note = (key: string, text: string) => service.node.entity(account, key).ask('note', text)
    return {
      ...service,
      backup,
      note,
      /** @returns the time of the cut */
      async save(text: string) {
        await note('ada', text)
        await backup.cut()
        return (await restore({ check: true })).at
      },
      problems: () => backup.status.problems.map(({ kind }) => kind),
      /** The backup sees no last cut and no release. */
      kill() {
        vi.spyOn(backup, 'finish').mockResolvedValue()
        return service.stop()
      },
    }
  }

  async function restore(input = {}) {
    const data = newPath()
    const { at } = await (restoreTask as any).run(
      { backup: to, passphraseFile: passphrases[0], journal: join(data, 'journal'), ...input },
      { clock: new SystemClock(), signal: new AbortController().signal },
    )
    return { data, at: at as string }
  }

  const open = (data: string) => startNode({ apps: [app], data, threads: 0 })
  return {
    to,
    store: objectStore(to),
    time,
    passphrases,
    changePassphrase,
    newPath,
    serve,
    restore,
    open,
    async restoredNotes(at?: string, options: object = {}) {
      await using node = await open((await restore({ at, ...options })).data)
      const [ada, bob] = await Promise.all(['ada', 'bob'].map((key) => node.entity(account, key).ask('get')))
      return { ada: ada!.note, bob: bob!.note }
    },
    copy(data: string) {
      const target = newPath()
      fs.cpSync(data, target, {
        recursive: true,
        filter: (path) => !/\/(index|lock|os-lock)$|sqlite/.test(path),
      })
      return target
    },
    async runFor(ms: number, ...machines: { backup: ContinuousBackup }[]) {
      for (const untilMs = time.passedMs + ms; time.passedMs < untilMs;) {
        time.passedMs += 10_000
        for (const { backup } of machines)
          await backup.cut().then(
            () => backup.checkIfDue(),
            () => undefined,
          )
      }
    },
  }
}
