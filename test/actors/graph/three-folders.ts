// Drives three linked folders through a seeded script. Each file names its note, and each edit is a unique word.
import * as fs from 'node:fs'
import { extname, join } from 'node:path'
import fc from 'fast-check'
import { expect } from 'vitest'
import { move, read, write } from './linked.ts'
import { deliver, filesIn, folderWith, open, trio } from './support.ts'
import { tools } from './tools.ts'
import type { Device } from 'troupe/graph'

const kinds = [
  'edit',
  'edit',
  'edit',
  'edit',
  'property',
  'rename',
  'reuse',
  'create',
  'delete',
  'backup',
  'restore',
  'pause',
  'kill',
  'scan',
  'send',
  'send',
  'send',
] as const
const toolNames = Object.keys(tools) as (keyof typeof tools)[]
const wordsIn = (text: string) => text.match(/w\d+w/g) ?? []
const noteOf = (text: string) => [...new Set(text.match(/note\d+/g))].join()
const template = (file: string, note: number) =>
  file.endsWith('.md')
    ? `---\nstate: open\n---\nnote${note}\n\nAgenda\n\nDecisions\n`
    : `[\n"state: open",\n"note${note}",\n"Agenda",\n"Decisions"\n]\n`

/** After `writes` more records, nothing reaches the log, as if the process had died there. */
function dieAfter({ log }: Device, writes: number) {
  const writeLocal = log.writeLocal.bind(log)
  log.writeLocal = (name, value) => {
    if (writes-- <= 0) throw Object.assign(new Error('killed'), { code: 'ERR_SQLITE_ERROR' })
    writeLocal(name, value)
  }
}

export async function driveThreeFolders(seed: number, steps: number) {
  const places = (await trio()).devices.map((device) => ({ device, root: join(folderWith(), 'vault') }))
  const typed = new Map<string, string>()
  const removed = new Set<string>()
  const trace = [`seed ${seed}`]
  const backUp = (root: string) => {
    fs.rmSync(`${root}.backup`, { recursive: true, force: true })
    fs.cpSync(root, `${root}.backup`, { recursive: true, preserveTimestamps: true })
  }
  const scan = async ({ folder }: Device) => {
    const status = await folder.sync()
    return status.pausedBecause === undefined ? status : folder.sync('restore')
  }
  const check = async () => {
    const versions = () => places.map(({ device }) => device.graph.version).join()
    for (let [round, before] = [0, '']; before !== versions(); round++) {
      expect(round, trace.join('\n')).toBeLessThan(10)
      before = versions()
      for (const from of places) for (const to of places) deliver(from.device, to.device)
      await Promise.all(places.map(({ device }) => scan(device)))
    }
    const files = filesIn(places[0]!.root)
    const context = [...trace, JSON.stringify(files)].join('\n')
    for (const { device, root } of places) {
      expect(device.folder.status, context).toMatchObject({ pausedBecause: undefined, problems: [] })
      expect(filesIn(root), context).toEqual(files)
    }
    for (const [word, note] of typed) {
      const holders = new Set(
        Object.values(files)
          .filter((text) => text.includes(word))
          .map(noteOf),
      )
      if (holders.size > 0 || !removed.has(word))
        expect([...holders], `${word} in ${context}`).toEqual([note])
    }
    for (const [file, text] of Object.entries(files))
      if (file.endsWith('.canvas')) expect(JSON.parse(text)).toBeInstanceOf(Array)
  }

  for (const [note, file] of ['a.md', 'b.md', 'c.md', 'd.canvas'].entries())
    write(places[0]!.root, file, template(file, 1_000 + note))
  for (const { device, root } of places) await device.folder.add(root)
  await check()
  for (const { root } of places) backUp(root)

  const script = fc.sample(fc.noBias(fc.tuple(fc.constantFrom(...kinds), fc.nat(2), fc.nat(999))), {
    seed,
    numRuns: steps,
  })
  for (const [index, [kind, side, choice]] of script.entries()) {
    const place = places[side]!
    const { device, root } = place
    const other = places[(side + 1 + (choice % 2)) % 3]!.device
    // Tools replace inodes, so they run between two scans. Otherwise nothing could tell a rename with reuse of the
    // name from a copy and an edit.
    const isPlain = kind !== 'edit' || choice % 7 >= toolNames.length
    // Reusing a name and deleting the renamed file between two scans is how editors save, so it counts as an edit.
    const sinceCheck = script.slice(index - (index % 20), index)
    const mayLookSaved =
      kind === 'delete' && sinceCheck.some((step) => step[0] === 'reuse' && step[1] === side)
    if (!isPlain || mayLookSaved) await scan(device)
    const files = Object.keys(filesIn(root)).toSorted()
    const [file, word] = [files[choice % files.length], `w${index}w`]
    const fresh = `sub/n${choice % 3}${extname(file ?? '.a.md')}`
    const type = (folder: string, name: string, text: string) => {
      typed.set(word, noteOf(text))
      const line = name.endsWith('.md') ? `${word}\n` : `"${word}",\n`
      const anchor = choice % 5 < 2 ? /^"?Agenda/m : /^"?Decisions/m
      const save = isPlain ? write : tools[toolNames[choice % 7]!]
      save(
        folder,
        name,
        kind === 'property' ? text.replace('state:', `state: ${word}`) : text.replace(anchor, `${line}$&`),
      )
    }
    const restart = async (meanwhile = () => {}) => {
      await device.close()
      meanwhile()
      place.device = await open('abc'[side], { folder: device.dataFolder })
    }
    trace.push(`${index} ${kind} on ${side}: ${file} ${choice}`)
    if (kind === 'create' || file === undefined) {
      if (!files.includes(fresh)) type(root, fresh, template(fresh, index))
    } else if (kind === 'edit' || kind === 'property') {
      type(root, file, read(root, file))
      if (!isPlain) await scan(device)
    } else if (kind === 'rename' || kind === 'reuse') {
      move(root, file, files.includes(fresh) ? `r${index}${extname(file)}` : fresh)
      if (kind === 'reuse') type(root, file, template(file, index))
    } else if (kind === 'delete') {
      for (const each of wordsIn(read(root, file))) removed.add(each)
      fs.rmSync(join(root, file))
      await scan(device)
    } else if (kind === 'backup') backUp(root)
    else if (kind === 'restore') {
      await scan(device)
      const restore = () => {
        fs.rmSync(root, { recursive: true })
        fs.cpSync(`${root}.backup`, root, { recursive: true, preserveTimestamps: choice % 3 > 0 })
      }
      if (choice % 2 === 0) await restart(restore)
      else restore()
    } else if (kind === 'pause') {
      fs.renameSync(root, `${root}.away`)
      deliver(other, device)
      expect((await device.folder.sync()).pausedBecause).toBeDefined()
      type(`${root}.away`, file, read(`${root}.away`, file))
      fs.renameSync(`${root}.away`, root)
    } else if (kind === 'kill') {
      dieAfter(device, choice % 8)
      deliver(other, device)
      await device.folder.sync()
      await restart()
    } else {
      await scan(device)
      if (kind === 'send') deliver(device, other)
    }
    if (index % 20 === 19) await check()
  }

  // In each round, every file has at most one writer, so the folders must end with exactly the bytes last written.
  const expected = filesIn(places[0]!.root)
  const earlier = { ...expected }
  const names = Object.keys(expected).toSorted().slice(0, toolNames.length)
  for (const [round, choice] of fc.sample(fc.noBias(fc.nat(999)), { seed, numRuns: steps / 20 }).entries()) {
    for (const [index, file] of names.entries()) {
      const [tool, side] = [toolNames[(seed + round + index) % toolNames.length]!, (choice + index) % 3]
      const goesBack = round > 0 && (choice >> index) % 2 === 0
      const text = goesBack ? earlier[file]! : earlier[file]!.replace('Agenda', `Topics${round}`)
      trace.push(`${tool} on ${side}: ${file}${goesBack ? ', back to its earlier content' : ''}`)
      tools[tool](places[side]!.root, file, (expected[file] = text))
    }
    const accept = async ({ folder }: Device) => {
      const { pending } = await folder.sync()
      if (pending === undefined) return
      expect(
        pending.map(({ change }) => change),
        trace.join('\n'),
      ).toContain('revert')
      await folder.sync('accept')
    }
    await Promise.all(places.map(({ device }) => accept(device)))
    await check()
    expect(filesIn(places[0]!.root), trace.join('\n')).toEqual(expected)
  }
  return typed.size
}
