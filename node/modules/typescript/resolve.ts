// Resolves the specifiers that TypeScript accepts and Node.js does not.
import { statSync } from 'node:fs'
import { isBuiltin } from 'node:module'
import { dirname, join } from 'node:path'
import { fileURLToPath, pathToFileURL } from 'node:url'
import { noteConsulted } from './consulted-files.ts'
import { projectOf } from './project.ts'
import type { ResolveFnOutput } from 'node:module'

/** The resolution of Node.js, for a fixed importer. */
export type NodeResolve = (specifier: string) => ResolveFnOutput

const extensions = ['.ts', '.tsx', '.js', '.jsx', '.mts', '.mjs', '.json']
const notFound =
  /^(ERR_)?(MODULE_NOT_FOUND|UNSUPPORTED_DIR_IMPORT|INVALID_MODULE_SPECIFIER|PACKAGE_IMPORT_NOT_DEFINED|PACKAGE_PATH_NOT_EXPORTED)$/

function isRelative(specifier: string): boolean {
  return /^\.\.?(\/|$)/.test(specifier)
}

/** The file that tsc takes for a path or an alias. It prefers `cart.ts` to `cart.js`, and an alias to a package. */
export function findSource(specifier: string, importer: string): string | undefined {
  if (isBuiltin(specifier) || /^troupe(\/|$)/.test(specifier)) return undefined
  const isFolder = /(^|\/)\.\.?$/.test(specifier)
  const paths = isRelative(specifier)
    ? [join(dirname(importer), specifier, isFolder ? '/' : '')]
    : projectOf(importer)
        .pathsOf(specifier)
        .filter((path) => !path.includes('node_modules'))
  const found = paths.flatMap(candidatesFor).find(isFile)
  // An alias may only supply the types of a package, and `baseUrl` may match a file such as redis.json by accident.
  const isCode = found !== undefined && /(?<!\.d)\.[cm]?tsx?$/.test(found)
  return isCode ? found : undefined
}

/** Tries the resolution of Node.js first. @throws the error of Node.js, if no file matches */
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
    ...(source === path ? [] : [source, `${source}x`]),
    path,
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
