// Reports the files on which an app depends, in every thread, so that `troupe dev` can watch them.
import { existsSync } from 'node:fs'
import module from 'node:module'
import { fileURLToPath, pathToFileURL } from 'node:url'
import { BroadcastChannel, getEnvironmentData, setEnvironmentData } from 'node:worker_threads'
import { consultedFileListeners } from './typescript/consulted-files.ts'
import { isProjectFile } from './typescript/source.ts'

const channelName = 'troupe:imported-files'

/** Includes files that are imported later or by a later worker, and those that do not exist yet. */
export function onImportedFile(listener: (path: string) => void): void {
  observeThread(listener)
  setEnvironmentData(channelName, true)
  const channel = new BroadcastChannel(channelName).unref()
  channel.addEventListener('message', (event) => listener(String(Reflect.get(event, 'data'))))
}

/** In a worker, after its module hooks are registered. Does nothing unless the main thread has a listener. */
export function forwardImportedFiles(): void {
  if (getEnvironmentData(channelName) !== true) return
  const channel = new BroadcastChannel(channelName).unref()
  observeThread(channel.postMessage.bind(channel))
}

function observeThread(listener: (path: string) => void): void {
  const report = (url: unknown): void => {
    if (typeof url === 'string' && url.startsWith('file:') && !url.includes('/node_modules/'))
      listener(fileURLToPath(url))
  }
  consultedFileListeners.add((path) => report(pathToFileURL(path).href))
  module.registerHooks({
    resolve(specifier, context, nextResolve) {
      try {
        const resolved = nextResolve(specifier, context)
        report(resolved.url)
        // The package.json of a workspace decides which file its name refers to.
        if (/^[\w@#][^:]*$/.test(specifier) && isProjectFile(resolved.url))
          report(nearestManifest(new URL('package.json', resolved.url)))
        return resolved
      } catch (error) {
        report((error as { url?: unknown }).url)
        throw error
      }
    },
  })
}

/** This package.json, or else the nearest one above it. */
function nearestManifest(url: URL): string | undefined {
  if (existsSync(url)) return url.href
  const above = new URL('../package.json', url)
  return above.href === url.href ? undefined : nearestManifest(above)
}
