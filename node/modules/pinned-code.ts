// Makes a worker that starts later run the code that the main thread has loaded, whatever is on disk by then.
//
// The main thread keeps the text of the app's own files. A worker loads that text in place of a changed file. It refuses
// to start if one of those files is gone, or if a library's package.json has changed, since it cannot restore those.
import { readFileSync } from 'node:fs'
import module from 'node:module'
import { fileURLToPath, pathToFileURL } from 'node:url'
import { getEnvironmentData, setEnvironmentData } from 'node:worker_threads'
import { isProjectFile, pinnedSources } from './typescript/source.ts'

const dataKey = 'troupe:pinned-code'

/** What one module of an app has loaded. */
interface Pin {
  /** A link in the module's path, such as `current`, may later lead to another release. */
  realUrl: string
  /** By path: the app's files, and the package.json of each library that they import. */
  readonly texts: Map<string, string>
}

/** By the URL that was asked for. Workers get a copy at their start. */
const inherited = getEnvironmentData(dataKey) as Map<string, Pin> | undefined
const pins = inherited ?? new Map<string, Pin>()
const importing = new Map<string, Pin>()
/** In a worker: the path that keeps a module from being loaded as it was. */
const unrestorable = new Map<string, string>()

/** Imports an app's module, and pins what it has loaded. A failed import pins nothing, so that it can be fixed. */
export async function importPinned<T>(url: string, load: (url: string) => Promise<T>): Promise<T> {
  if (unrestorable.has(url))
    throw new Error(
      `${unrestorable.get(url)} has changed or is gone since the service started, so restart the service`,
    )
  if (inherited !== undefined || pins.has(url)) return await load(pins.get(url)?.realUrl ?? url)
  const pin: Pin = { realUrl: url, texts: new Map() }
  importing.set(url, pin)
  const exported = await load(url).finally(() => importing.delete(url))
  setEnvironmentData(dataKey, pins.set(url, pin))
  return exported
}

/** Called by the resolve hook. */
export function noteResolved(specifier: string, parentUrl: string | undefined, url: string): void {
  for (const [entry, pin] of importing) {
    const { texts } = pin
    const isImportedByApp = parentUrl?.startsWith('file:') === true && texts.has(fileURLToPath(parentUrl))
    if (specifier !== entry && !isImportedByApp) continue
    const library = /^file:.*\/node_modules\/(@[^/]+\/)?[^/]+\//.exec(url)?.[0]
    if (library === undefined && (!isProjectFile(url) || /\.(node|wasm)$/.test(url))) continue
    const path = fileURLToPath(library === undefined ? url : `${library}package.json`)
    const text = texts.get(path) ?? currentText(path)
    if (text !== undefined) texts.set(path, text)
    if (specifier === entry) pin.realUrl = url
  }
}

/** Call in a new worker before its other module hooks, which then get the pinned text. */
export function restorePinnedCode(): void {
  for (const [url, { texts }] of pins)
    for (const [path, text] of texts) {
      const current = currentText(path)
      if (current === text) continue
      if (current === undefined || !isProjectFile(pathToFileURL(path).href)) unrestorable.set(url, path)
      else pinnedSources.set(path, text)
    }
  // A load hook slows down every import.
  if (pinnedSources.size === 0) return
  module.registerHooks({
    load(url, context, nextLoad) {
      const source = url.startsWith('file:') ? pinnedSources.get(fileURLToPath(url)) : undefined
      return source === undefined ? nextLoad(url, context) : { ...nextLoad(url, context), source }
    },
  })
}

function currentText(path: string): string | undefined {
  try {
    return readFileSync(path, 'utf8')
  } catch {
    return undefined
  }
}
