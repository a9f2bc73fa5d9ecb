// `troupe journal`: offline journal maintenance.
import { resolve } from 'node:path'
import { FamilyProgram } from './family-program.ts'
import { journalTasks } from './journal-tasks.ts'
import { openOfflineArchive } from '../journal/offline-archive.ts'
import { Progress } from './progress.ts'
import type { ExitCode, Outcome } from './outcome.ts'
import type { FamilySurroundings } from './family-program.ts'
import type { OfflineArchive, OfflineParts } from '../journal/offline-archive.ts'
import type { SessionOptions } from './session.ts'
import type { Surface } from './showing.ts'
import type { Task } from './journal-tasks.ts'

export interface JournalSurroundings extends Omit<FamilySurroundings, 'clock'> {
  readonly offline: OfflineParts
}

export async function runJournalProgram(
  options: SessionOptions,
  { offline, ...surroundings }: JournalSurroundings,
): Promise<ExitCode> {
  const family = {
    name: 'journal',
    operands: 'FOLDER …',
    tasks: journalTasks,
    perform: (task: Task, input: Readonly<Record<string, unknown>>, surface: Surface) =>
      perform(offline, { task, input }, surface),
  }
  return await new FamilyProgram(family, options, { ...surroundings, clock: offline.clock }).run()
}

interface Order {
  readonly task: Task
  readonly input: Readonly<Record<string, unknown>>
}

async function perform(offline: OfflineParts, order: Order, surface: Surface): Promise<Outcome> {
  const archive = await open(offline, order, surface)
  try {
    const { folder: _folder, ...own } = order.input
    return await order.task.show({ archive, disk: offline.disk }, own, surface)
  } finally {
    await archive.close()
  }
}

/** Opening scans the log's tail, which can be slow, so it reports progress. */
async function open(
  offline: OfflineParts,
  { task, input }: Order,
  surface: Surface,
): Promise<OfflineArchive> {
  const { style, output, isJson } = surface
  const progress = new Progress({
    clock: offline.clock,
    style,
    name: 'open',
    counts: 'bytes',
    line: isJson ? undefined : output.takeLine(),
    tell: (text) => {
      if (!isJson) output.notice(text)
    },
  })
  try {
    const folder = resolve(String(input['folder']))
    const makeFor = await task.makeFor(offline.disk, input)
    return await openOfflineArchive(offline, { folder, makeFor, progress: progress.report })
  } finally {
    progress.end()
  }
}
