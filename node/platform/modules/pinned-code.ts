// Makes a worker that starts later run the code that the main thread has loaded, whatever is on disk by then.
//
// The main thread keeps the text of the app's own files. A worker loads that text in place of a changed file. It refuses
// to start if one of those files is gone, or if a library's package.json has changed, since it cannot restore those.
//
// A file that the app imports later is pinned by the first thread that imports it, which tells the others.
import { readFileSync } from 'node:fs'
import module from 'node:module'
import { fileURLToPath, pathToFileURL } from 'node:url'
import { BroadcastChannel, getEnvironmentData, setEnvironmentData } from 'node:worker_threads'
import { isProjectFile, pinnedSources } from './typescript/source.ts'

const dataKey = 'troupe:pinned-code'
const lateKey = 'troupe:late-imports'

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
/** By path: the files that the app has imported after it was loaded. */
const lateTexts =
  (getEnvironmentData(lateKey) as Map<string, string> | undefined) ?? new Map<string, string>()
let lateChannel: BroadcastChannel | undefined
let hasLoadHook = false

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

/**
 * Called by the resolve hook. A URL with a query asks for the file as it is now, and is not pinned.
 * @returns whether it has added a load hook, after which those that need the pinned text must be registered again
 */
export function pinLateImport(parentUrl: string | undefined, url: string): boolean {
  if (lateChannel === undefined || parentUrl === undefined || !isProjectFile(parentUrl)) return false
  if (!isProjectFile(url) || /[?#]|\.(node|wasm)$/.test(url)) return false
  const [parent, path] = [fileURLToPath(parentUrl), fileURLToPath(url)]
  if (isPinnedAtLoad(path) || !(isPinnedAtLoad(parent) || lateTexts.has(parent))) return false
  const [pinned, current] = [lateTexts.get(path), currentText(path)]
  if (pinned === undefined && current !== undefined) {
    lateTexts.set(path, current)
    // oxlint-disable-next-line require-post-message-target-origin
    lateChannel.postMessage([path, current])
  }
  if (pinned === undefined || pinned === current || inherited === undefined) return false
  pinnedSources.set(path, pinned)
  return addLoadHook()
}

/** Call before starting a worker. Idempotent. */
export function shareLateImports(): void {
  if (lateChannel !== undefined) return
  setEnvironmentData(lateKey, lateTexts)
  lateChannel = new BroadcastChannel(lateKey).unref()
  lateChannel.addEventListener('message', (event) => {
    const [path, text] = Reflect.get(event, 'data') as [string, string]
    if (!lateTexts.has(path)) lateTexts.set(path, text)
  })
}

function isPinnedAtLoad(path: string): boolean {
  return pins.values().some(({ texts }) => texts.has(path))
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
  shareLateImports()
  // A load hook slows down every import.
  if (pinnedSources.size > 0) addLoadHook()
}

/** Returns false if it was there already. */
function addLoadHook(): boolean {
  if (hasLoadHook) return false
  hasLoadHook = true
  module.registerHooks({
    load(url, context, nextLoad) {
      const source = url.startsWith('file:') ? pinnedSources.get(fileURLToPath(url)) : undefined
      return source === undefined ? nextLoad(url, context) : { ...nextLoad(url, context), source }
    },
  })
  return true
}

function currentText(path: string): string | undefined {
  try {
    return readFileSync(path, 'utf8')
  } catch {
    return undefined
  }
}
