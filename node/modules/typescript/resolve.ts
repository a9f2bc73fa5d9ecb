// Resolves the specifiers that TypeScript accepts and Node.js does not. What Node.js resolves keeps its meaning.
import { statSync } from 'node:fs'
import { join } from 'node:path'
import { fileURLToPath, pathToFileURL } from 'node:url'
import { noteConsulted } from './consulted-files.ts'
import { projectOf } from './project.ts'
import type { ResolveFnOutput } from 'node:module'

/** The resolution of Node.js, for a fixed importer. */
export type NodeResolve = (specifier: string) => ResolveFnOutput

const extensions = ['.ts', '.tsx', '.js', '.jsx', '.mts', '.mjs', '.json']
const notFound =
  /^(ERR_)?(MODULE_NOT_FOUND|UNSUPPORTED_DIR_IMPORT|INVALID_MODULE_SPECIFIER|PACKAGE_IMPORT_NOT_DEFINED|PACKAGE_PATH_NOT_EXPORTED)$/

export function isRelative(specifier: string): boolean {
  return /^\.\.?(\/|$)/.test(specifier)
}

/** @throws the error of Node.js, if no file matches */
export function resolveLikeTypeScript(
  specifier: string,
  parentUrl: string,
  resolve: NodeResolve,
): ResolveFnOutput {
  try {
    return resolve(specifier)
  } catch (error) {
    const { code, url } = error as { readonly code?: unknown; readonly url?: unknown }
    if (!notFound.test(String(code))) throw error
    const project = isRelative(specifier) ? undefined : projectOf(fileURLToPath(parentUrl))
    const paths = project?.pathsOf(specifier) ?? [fileURLToPath(new URL(specifier, parentUrl))]
    // For a path inside a package, such as `next/server`, the error says where Node.js has looked.
    const inPackage = project !== undefined && typeof url === 'string' ? [fileURLToPath(url)] : []
    const candidates = [...paths, ...inPackage].flatMap(candidatesFor)
    const found = candidates.find(isFile)
    if (found !== undefined) return resolve(pathToFileURL(found).href)
    for (const candidate of candidates) noteConsulted(candidate)
    if (project?.problem !== undefined && Error.isError(error)) error.message += `; ${project.problem}`
    throw error
  }
}

function candidatesFor(path: string): string[] {
  const source = path.replace(/\.([cm]?)jsx?$/, '.$1ts')
  return [
    path,
    ...(source === path ? [] : [source, `${source}x`]),
    ...extensions.map((extension) => path + extension),
    ...extensions.map((extension) => join(path, `index${extension}`)),
  ]
}

function isFile(path: string): boolean {
  try {
    return statSync(path, { throwIfNoEntry: false })?.isFile() === true
  } catch {
    return false
  }
}
