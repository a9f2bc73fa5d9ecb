// Offline maintenance with `troupe journal`.
import { Buffer } from 'node:buffer'
import { resolve } from 'node:path'
import { expect, test, vi } from 'vitest'
import { CrashDisk } from '../../../../../scenarios/testing/disk/crash-disk.ts'
import { MemoryTables } from '../../../../../scenarios/testing/disk/memory-table.ts'
import { openOfflineJournal } from '../../../../../node/journal/maintenance/offline-journal.ts'
import { runOffline } from '../../../../../node/cli/offline.ts'
import { requireFinishedImport } from '../../../../../node/journal/import-export/unfinished-import.ts'
import { seededRandom } from '../../../../../runtime/contracts/random.ts'
import { SystemClock } from '../../../../../node/platform/system/system-clock.ts'
import { tokensFrom } from '../../../../../node/console/parser/tokens.ts'
import { plainInput, Sheet } from '../../../console/fixtures/tty.ts'
import { journalTasks } from '../../../../../node/commands/built-in/journal/journal-tasks.ts'
import type { Commit } from '../../../../../runtime/contracts/commit.ts'
import type { OfflineDeps } from '../../../../../node/journal/maintenance/offline-journal.ts'

const group = { name: 'journal', tells: '', operands: 'FOLDER …', load: async () => journalTasks }

interface Ran {
  readonly code: number
  readonly out: string
  readonly err: string
}

/** A disk with folders of journals, and a shell on it. */
class Shelter {
  readonly disk: CrashDisk = new CrashDisk()
  readonly tables: MemoryTables = new MemoryTables()
  readonly offline: OfflineDeps = {
    disk: this.disk,
    table: (folder) => this.tables.open(folder),
    clock: new SystemClock(),
    random: seededRandom(1),
  }

  async run(
    words: string,
    options: { readonly isTty?: boolean; readonly signal?: AbortSignal } = {},
  ): Promise<Ran> {
    const { isTty = false, signal = new AbortController().signal } = options
    const [stdout, stderr] = [new Sheet(isTty), new Sheet(isTty)]
    const code = await runOffline(
      group,
      { input: plainInput, isJson: false, words: tokensFrom(['journal', ...words.split(' ')]) },
      {
        stdout,
        stderr,
        env: { LANG: 'C.UTF-8' },
        journal: this.offline,
        stdin: process.stdin,
        clock: this.offline.clock,
        signal,
      },
    )
    return { code, out: stdout.text, err: stderr.text }
  }

  /** Makes a journal of a node named `old`, and puts one record for each commit into it. */
  async fill(folder: string, commits: readonly (readonly [id: string, commit: Commit])[]): Promise<void> {
    const makeFor = { node: 'old', cluster: 'alone' }
    const journalAdmin = await openOfflineJournal(this.offline, { folder: resolve(folder), makeFor })
    for (const [id, commit] of commits) {
      const { epoch, seq } = await journalAdmin.journal.recover(id, undefined, () => {})
      const body = journalAdmin.codec.encode(commit, 'write')
      await new Promise<void>((done, fail) => {
        const append = {
          id,
          epoch,
          seq: seq + 1,
          kind: 'commit',
          atMs: 1_767_225_600_000,
          body,
          tags: [],
        } as const
        journalAdmin.journal.append(append, (fault) => (fault === undefined ? done() : fail(fault)))
      })
      journalAdmin.journal.release(id, epoch)
    }
    await journalAdmin.close()
  }

  /** Changes the bytes of a text wherever it stands in the log. */
  async damage(folder: string, text: string): Promise<void> {
    const place = `${resolve(folder)}/log`
    for (const name of await this.disk.names(place)) {
      const file = await this.disk.open(`${place}/${name}`, 'write')
      const bytes = Buffer.alloc(await file.size())
      await file.read(bytes, 0)
      const at = bytes.indexOf(text)
      if (at >= 0) await file.write(Buffer.from('?'), at)
      await file.sync()
      await file.close()
    }
    this.tables.remove(`${resolve(folder)}/index`)
  }
}

async function filled(): Promise<Shelter> {
  const shelter = new Shelter()
  await shelter.fill('data', [
    ['bank/ada', { events: [['paid', 5, 1]] }],
    ['bank/bob', { events: [['paid', 'a-marked-text', 1]] }],
    ['bank/ada', { events: [['paid', 6, 1]] }],
  ])
  return shelter
}

test('lists, shows and verifies a journal offline', async () => {
  const shelter = await filled()
  const listed = await shelter.run('ls data')
  expect(listed).toMatchObject({ code: 0, err: '' })
  expect(listed.out).toMatch(/^PATH .*\nbank\/ada +1 +2 +\d+ .*\nbank\/bob +1 +1 /)
  expect(await shelter.run('show data bank/ada --from 2')).toEqual({
    code: 0,
    err: '',
    out: expect.stringMatching(
      /^2 {2}2026-01-01T00:00:00\.000Z {2}commit {2}epoch \d+\n {2}event {5}paid {2}6\n$/,
    ),
  })
  expect((await shelter.run('verify data')).out).toMatch(
    /^✔ the journal is intact\nactors +2\nrecords +3\nbytes /,
  )
})

test('imports an export into a new journal, and runs compact and accept', async () => {
  const shelter = await filled()
  expect(await shelter.run('export data out')).toMatchObject({ code: 0, err: '' })
  expect(await shelter.run('import copy out')).toEqual({ code: 0, out: '✔ 3 records of 2 actors\n', err: '' })
  const show = async (folder: string): Promise<string> =>
    (await shelter.run(`show ${folder} bank/ada`)).out.replaceAll(/epoch \d+/g, '')
  expect(await show('copy')).toBe(await show('data'))
  expect((await shelter.run('compact copy')).out).toMatch(/^✔ .* 0 records dropped\n$/)
  expect((await shelter.run('accept copy')).out).toContain('No damage')
  await shelter.run('export copy again')
  const head = await shelter.run('import third again --node new --json')
  expect(JSON.parse(head.out)).toMatchObject({ command: 'journal import', data: { records: 3 } })
})

test('a folder is refused after an interrupted import, but not after one that has added nothing', async () => {
  const shelter = await filled()
  const use = (folder: string) => requireFinishedImport(shelter.disk, resolve(folder))
  await shelter.run('export data out')
  await shelter.fill('other', [['bank/ada', { events: [['paid', 9, 1]] }]])
  expect((await shelter.run('import other out')).err).toContain('is not the one of the file')
  await use('other')

  const interruption = new AbortController()
  const open = shelter.disk.open.bind(shelter.disk)
  using _ = vi.spyOn(shelter.disk, 'open').mockImplementation((path, mode) => {
    if (path.endsWith('import.unfinished')) interruption.abort()
    return open(path, mode)
  })
  expect((await shelter.run('import copy out', { signal: interruption.signal })).code).not.toBe(0)
  await expect(use('copy')).rejects.toThrow('an import into it has not finished')
  expect(await shelter.run('import copy out')).toMatchObject({ code: 0 })
  await use('copy')
})

test('verify and accept report the file and offset of damage', async () => {
  const shelter = await filled()
  await shelter.damage('data', 'a-marked-text')
  const { code, out } = await shelter.run('verify data')
  expect(code).toBe(1)
  expect(out).toMatch(/^✖ \d+ places? (?:is|are) damaged\n[\s\S]*hole {2}\S+\.log at \d+, \d+ bytes/)
  expect((await shelter.run('accept data')).out).toMatch(/^✔ accepted as a loss:\n {2}hole /)
  expect(await shelter.run('ls data')).toMatchObject({ code: 0 })
})

test('rejects a missing or locked journal without changing it', async () => {
  const shelter = await filled()
  expect(await shelter.run('ls nowhere')).toEqual({
    code: 1,
    out: '',
    err: expect.stringMatching(/^journal-missing: Cannot open the journal in ".*nowhere": there is none\n→ /),
  })
  expect(await shelter.disk.names('')).not.toContain('nowhere/')
  const holder = shelter.disk.lockElsewhere(resolve('data'), 4711)
  expect(await shelter.run('verify data')).toMatchObject({
    code: 1,
    err: expect.stringMatching(/^folder-locked: .*4711/),
  })
  holder.die()
  expect(await shelter.run('verify data')).toMatchObject({ code: 0 })
})

test('usage errors exit with 2 and honour --json', async () => {
  const shelter = new Shelter()
  for (const words of ['nothing data', 'ls', 'ls data --limt 3', 'show data', 'compact data more']) {
    const { code, out, err } = await shelter.run(words)
    expect({ words, code, out }).toEqual({ words, code: 2, out: '' })
    expect(err).toMatch(/^(?:command-unknown|argument-missing|option-unknown|argument-unexpected): /)
  }
  const { code, out, err } = await shelter.run('ls --json')
  expect({ code, err }).toEqual({ code: 2, err: '' })
  expect(JSON.parse(out)).toMatchObject({ status: 'error', error: { code: 'argument-missing' } })
})

test('prints help for the group and each subcommand', async () => {
  const shelter = new Shelter()
  expect((await shelter.run('--help')).out).toMatch(
    /^troupe journal ls\|show\|verify\|export\|import\|compact\|accept FOLDER/,
  )
  const { code, out } = await shelter.run('show --help')
  expect(code).toBe(0)
  expect(out).toContain('troupe journal show FOLDER ACTOR')
})

test('--json prints envelopes and an end-of-stream marker', async () => {
  const shelter = await filled()
  const lines = async (words: string): Promise<unknown[]> =>
    (await shelter.run(`${words} --json`)).out
      .trimEnd()
      .split('\n')
      .map((line) => JSON.parse(line) as unknown)
  expect(await lines('verify data')).toMatchObject([{ command: 'journal verify', data: { isWhole: true } }])
  expect(await lines('show data bank/ada')).toMatchObject([
    { command: 'journal show', data: { seq: 1 } },
    { data: { seq: 2 } },
    { end: { records: 2, reason: 'complete' } },
  ])
})

test('an interrupt exits with 130 and releases the lock', async () => {
  const shelter = await filled()
  const enough = new AbortController()
  enough.abort()
  for (const words of ['verify data', 'export data out', 'show data bank/ada'])
    expect(await shelter.run(words, { signal: enough.signal })).toMatchObject({ code: 130 })
  expect(await shelter.run('verify data')).toMatchObject({ code: 0 })
})
