// Classifies source files, and removes their types exactly as Node.js does.
import { readFileSync } from 'node:fs'
import module from 'node:module'

const ownFolder = new URL('../../../../', import.meta.url).href

/** Includes JSX, and excludes Troupe's own sources. */
export function isTypeScript(url: string): boolean {
  return /^file:[^?#]*\.([cm]?ts|[jt]sx)([?#]|$)/.test(url) && !url.startsWith(ownFolder)
}

export function isProjectFile(url: string): boolean {
  return url.startsWith('file:') && !url.startsWith(ownFolder) && !url.includes('/node_modules/')
}

/** In a worker: the text that the main thread has loaded, for the files that have changed since. */
export const pinnedSources: Map<string, string> = new Map()

export function readSource(file: string): string {
  return (pinnedSources.get(file) ?? readFileSync(file, 'utf8')).replace(/^\uFEFF/, '')
}

/** Undefined if the file needs more than stripping, or has an error, which the compiler then reports. */
export function stripTypes(file: string, source: string): string | undefined {
  if (file.endsWith('x')) return undefined
  // Node.js calls this function experimental in a warning, which it does not print when it strips the same file itself.
  const { emitWarning } = process
  process.emitWarning = () => {}
  try {
    const code = module.stripTypeScriptTypes(source)
    return exportsTypeAsDefault(source, code) || usesAmbientEnum(source, code) ? undefined : code
  } catch {
    return undefined
  } finally {
    process.emitWarning = emitWarning
  }
}

/** Stripping keeps `export default Name` even if `Name` is only a type, and the statement then throws. */
function exportsTypeAsDefault(source: string, code: string): boolean {
  const [, name] = /\bexport default (\w+);?$/m.exec(source) ?? []
  if (name === undefined || name in globalThis || !new RegExp(`\\b(interface|type) ${name}\\b`).test(source))
    return false
  return code.match(new RegExp(`\\b${name}\\b`, 'g'))?.length === 1
}

/** A `declare const enum` has no object at run time, so the compiler must insert its values. */
function usesAmbientEnum(source: string, code: string): boolean {
  return source.matchAll(/declare const enum (\w+)/g).some(([, name]) => code.includes(`${name}.`))
}
