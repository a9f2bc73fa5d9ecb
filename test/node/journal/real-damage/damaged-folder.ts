// A journal folder on the real disk, the answers that it must give, and ways to damage one of its files.
import * as fs from 'node:fs'
import { join } from 'node:path'
import { defineEntity, startNode } from 'troupe'

export const account = defineEntity('account', {
  state: () => ({ notes: [] }),
  readOnly: ['get'],
  on: { add: ({ state }, note) => state.notes.push(note), get: ({ state }) => state.notes },
})
export const diary = defineEntity('diary', {
  state: () => ({ notes: [] }),
  events: { added: (state, note) => void state.notes.push(note) },
  readOnly: ['get'],
  on: { add: (self, note) => void self.persist('added', note), get: ({ state }) => state.notes },
})

const keys = Array.from({ length: 120 }, (_, key) => key)
const rounds = [1, 2, 3]
const refOf = (node, key) => node.entity(key % 4 === 0 ? diary : account, `k${key}`)
/** Each round leaves out some keys, so that every table of the index has the newest value of some. */
const notesOf = (key) => rounds.filter((round) => key % round === 0).map((round) => `${key} in ${round}`)

export const open = (journal: string) => startNode({ journal, threads: 0 })

/** Leaves several log files and several tables. */
export async function stock(folder: string) {
  for (const round of rounds) {
    await using node = await open(folder)
    await node.journalUpkeep.log.rotate()
    const written = keys.filter((key) => key % round === 0)
    await Promise.all(written.map((key) => refOf(node, key).ask('add', `${key} in ${round}`)))
  }
}

/** The keys that give a wrong answer, and those that give a fault. */
export async function audit(node) {
  const answers = await Promise.allSettled(
    keys.map((key) => refOf(node, key).ask('get', undefined, { timeoutMs: 60_000 })),
  )
  return {
    wrong: keys.filter(
      (key) => answers[key].status === 'fulfilled' && answers[key].value.join() !== notesOf(key).join(),
    ),
    failed: keys.filter((key) => answers[key].status === 'rejected'),
  }
}

export function filesIn(folder: string, pattern: RegExp): string[] {
  return fs
    .globSync('**/*', { cwd: folder })
    .filter(
      (path) =>
        pattern.test(path) &&
        fs.statSync(join(folder, path)).isFile() &&
        fs.statSync(join(folder, path)).size > 0,
    )
    .toSorted()
}

function overwrite(file: string, at: number, bytes: Uint8Array) {
  const handle = fs.openSync(file, 'r+')
  fs.writeSync(handle, bytes, 0, bytes.length, at)
  fs.closeSync(handle)
}

export const damages = {
  flip(file, random) {
    const bytes = fs.readFileSync(file)
    const at = random.integer(bytes.length)
    overwrite(file, at, Uint8Array.of(bytes[at] ^ (1 << random.integer(8))))
  },
  zero(file, random) {
    const { size } = fs.statSync(file)
    const at = random.integer(size) & ~4_095
    overwrite(file, at, new Uint8Array(Math.min(4_096, size - at)))
  },
  truncate: (file, random) => fs.truncateSync(file, random.integer(fs.statSync(file).size)),
  remove: (file) => fs.rmSync(file),
}

/** @returns what the entities answer at once, and after a scrub, a compaction and a restart */
export async function examine(folder: string, damage, isRunning: boolean, onAudit = (_) => {}) {
  if (!isRunning) damage(folder)
  const first = await open(folder)
  if (isRunning) damage(folder)
  const atOnce = await audit(first)
  onAudit(atOnce)
  await first.journalUpkeep.scrubbing.check()
  await first.journalUpkeep.compact({ erases: true })
  await first.stop()
  await using second = await open(folder)
  return { atOnce, later: await audit(second), findings: (await second.journalUpkeep.verify({})).findings }
}

export const unharmed = { atOnce: { wrong: [], failed: [] }, later: { wrong: [], failed: [] }, findings: [] }
