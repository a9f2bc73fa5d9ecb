// Records the other files on which a compiled file depends, so that its cache entry is dropped when they change.
import { readdirSync } from 'node:fs'
import { resolve } from 'node:path'
import { digestOf, fileStamp } from './cache.ts'
import { noteConsulted } from './consulted-files.ts'

/** Stamps by path. The path of a folder ends with a slash. */
export type Inputs = Record<string, string>

/** A new declaration file can define a global type, although no other file has changed. */
export function addFolder(inputs: Inputs, folder: string): void {
  inputs[`${resolve(folder)}/`] ??= folderStamp(folder)
}

export function areCurrent(inputs: Inputs): boolean {
  return Object.entries(inputs).every(
    ([path, stamp]) => stamp === (path.endsWith('/') ? folderStamp(path) : fileStamp(path)),
  )
}

/** Leaves out folders, because every temporary file of an editor would cause a reload. */
export function noteInputs(inputs: Inputs): void {
  for (const path of Object.keys(inputs)) if (!path.endsWith('/')) noteConsulted(path)
}

function folderStamp(folder: string): string {
  try {
    const entries = readdirSync(folder, { withFileTypes: true })
    const relevant = entries.filter((entry) => entry.isDirectory() || entry.name.endsWith('.d.ts'))
    return digestOf(relevant.map(({ name }) => name).join('/'))
  } catch {
    return 'missing'
  }
}
