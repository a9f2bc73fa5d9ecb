// Resolves the specifiers that TypeScript accepts and Node.js does not.
import { existsSync, statSync } from 'node:fs'
import { createRequire, isBuiltin } from 'node:module'
import { dirname, join } from 'node:path'
import { fileURLToPath, pathToFileURL } from 'node:url'
import { whileCompiling } from './compile.ts'
import { noteConsulted } from './consulted-files.ts'
import { projectOf } from './project.ts'
import { isTypeScript } from './source.ts'
import { resolveWithCompiler } from './transform.ts'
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
  let found = firstFile(paths.flatMap(candidatesFor))
  // The `imports` of package.json may name files in `outDir`, which are missing or belong to an older build.
  if (specifier.startsWith('#') && projectOf(importer).options.outDir !== undefined)
    found ??= findWithCompiler(specifier, importer)
  // An alias may only supply the types of a package, and `baseUrl` may match a file such as redis.json by accident.
  return found !== undefined && isSource(found) ? found : undefined
}

function isSource(file: string): boolean {
  return /(?<!\.d)\.[cm]?tsx?$/.test(file)
}

function firstFile(candidates: readonly string[]): string | undefined {
  const index = candidates.findIndex(isFile)
  if (index === -1) return undefined
  // If the user creates an earlier candidate, the import refers to that file.
  for (const missing of candidates.slice(0, index).filter(isSource)) noteConsulted(missing)
  return candidates[index]
}

/** Follows `main`, `exports` and `imports` to a source file. This is the last resort, because it loads the compiler. */
function findWithCompiler(specifier: string, importer: string): string | undefined {
  if (isMissingPackage(specifier, importer)) return undefined
  const found = whileCompiling(() => resolveWithCompiler(specifier, importer, projectOf(importer)))
  return found !== undefined && isSource(found) ? found : undefined
}

/** Apps test for optional packages, which should stay cheap. */
function isMissingPackage(specifier: string, importer: string): boolean {
  const [name] = /^(@[^/]+\/)?\w[^/]*/.exec(specifier) ?? []
  if (name === undefined) return false
  const folders = createRequire(importer).resolve.paths(name) ?? []
  return !folders.some((folder) => existsSync(join(folder, name)))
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
    const found =
      firstFile(candidates) ??
      (isTypeScript(parentUrl) ? findWithCompiler(specifier, fileURLToPath(parentUrl)) : undefined)
    if (found !== undefined) return resolve(pathToFileURL(found).href)
    for (const candidate of candidates) noteConsulted(candidate)
    if (project?.problem !== undefined && Error.isError(error))
      error.message = error.message.replace(/$/m, () => `; ${project.problem}`)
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
