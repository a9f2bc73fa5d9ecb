// Lists the commands of the `troupe` program and of the built-in apps, their parameters, and the HTTP routes.
import { join } from 'node:path'
import { pathToFileURL } from 'node:url'
import { App } from '../node/apps/app.ts'
import { attach } from '../node/cli/attach.ts'
import { check } from '../node/cli/check.ts'
import { cliCommands } from '../node/cli/family-commands.ts'
import { init } from '../node/cli/init.ts'
import { localCommands } from '../node/cli/local-commands.ts'
import { dev } from '../node/cli/dev.ts'
import { serve } from '../node/cli/serve.ts'
import { upSignature } from '../node/cli/up.ts'
import { builtInCommands } from '../node/commands/built-in/registry.ts'
import { optionName, parametersOf } from '../node/commands/framework/usage.ts'
import { consoleCommands } from '../node/console/console-commands.ts'
import { restBindings } from '../node/server/http/command-paths.ts'
import { familyModule, familyNames } from '../node/platform/modules/families.ts'
import { doctor } from '../node/service/doctor/doctor.ts'
import { program } from '../node/service/program.ts'
import { serviceApp } from '../node/service/service-app.ts'
import { literalOf, root } from './source-tree.ts'
import type { AnySignature } from '../node/commands/framework/signature.ts'
import type { SourceFile, Syntax } from './source-tree.ts'

export interface AllCommands {
  /** `troupe` itself, and the commands that start or attach to a node. */
  readonly programs: readonly AnySignature[]
  /** Those of the console of `troupe up`. */
  readonly local: readonly AnySignature[]
  readonly offline: readonly AnySignature[]
  readonly byApp: ReadonlyMap<string, readonly AnySignature[]>
}

export async function allCommands(files: readonly SourceFile[]): Promise<AllCommands> {
  // Only declarations are read, so these two get no dependencies.
  const [local, service] = [localCommands(undefined as never), serviceApp(undefined as never)]
  const apps = [service, ...(await bundledApps())]
  return {
    programs: [program, serve, dev, attach, upSignature],
    local,
    offline: [init, check, doctor, ...(await cliCommands()), ...(await offlineGroupCommands(files))],
    byApp: new Map(apps.map(({ spec }) => [spec.name, spec.commands ?? []])),
  }
}

export async function bundledApps(): Promise<App[]> {
  const families = await exportsOf(familyNames().map((name) => familyModule(name) ?? ''))
  return families.filter((value) => value instanceof App)
}

/** Lines such as `command ls --limit`, `command ask 2:message` and `route GET /api/v1/actors/ls`. */
export async function commandListing(files: readonly SourceFile[]): Promise<string[]> {
  const { programs, local, offline, byApp } = await allCommands(files)
  const ofApps = [...byApp.values()].flat()
  return [
    ...[...programs, ...consoleCommands, ...local, ...ofApps].flatMap((one) => linesOf('command', one)),
    ...offline.flatMap((one) => linesOf('offline', one)),
    ...routesOf(builtInCommands, true),
    ...routesOf(ofApps, false),
    ...files.flatMap(registeredRoutes),
  ]
}

function routesOf(commands: readonly AnySignature[], isBuiltIn: boolean): string[] {
  return commands
    .flatMap((one) => restBindings(one, isBuiltIn))
    .map(({ method, path }) => `route ${method} /api/v1${path}`)
}

/** A positional parameter is listed with its position, which callers depend on. */
function linesOf(kind: string, signature: AnySignature): string[] {
  let position = 0
  const parameters = parametersOf(signature).flatMap(([name, { place, short }]) =>
    place === 'option'
      ? [`--${optionName(name)}`].concat(short === undefined ? [] : `-${short}`)
      : [`${++position}:${name}`],
  )
  return ['', ...parameters].map((parameter) => `${kind} ${signature.name} ${parameter}`.trimEnd())
}

/** Importing `troupe.ts` would run it, so this takes the commands from the modules that it imports. */
async function offlineGroupCommands(files: readonly SourceFile[]): Promise<AnySignature[]> {
  const imports = files.find(({ path }) => path === 'troupe.ts')?.imports ?? []
  const urls = imports.flatMap(({ target }) =>
    target === undefined ? [] : [pathToFileURL(join(root, target)).href],
  )
  return (await exportsOf(urls))
    .flat()
    .filter((value) => (value as { runsIn?: unknown }).runsIn === 'offline') as AnySignature[]
}

async function exportsOf(urls: readonly string[]): Promise<unknown[]> {
  const modules = await Promise.all(urls.map((url) => import(url) as Promise<Record<string, unknown>>))
  return modules.flatMap((module) => Object.values(module))
}

/** Calls such as `http.get('/livez', …)`, with the path as it is written there or in an enclosing loop's list. */
function registeredRoutes(file: SourceFile): string[] {
  return file.nodes.flatMap((node) => {
    if (node.type !== 'CallExpression') return []
    const method = /^http\.(get|post|put|patch|delete)$/.exec(file.sourceOf(node['callee']))?.[1]
    if (method === undefined) return []
    const loop = file.nodes.findLast(
      ({ type, start, end }) => type === 'ForOfStatement' && start < node.start && end >= node.end,
    )
    const candidates = [
      (node['arguments'] as unknown[])[0],
      (loop?.['right'] as Syntax | undefined)?.['elements'],
    ].flat()
    const paths = candidates.map(literalOf).filter((path) => path?.startsWith('/'))
    return paths.map((path) => `route ${method.toUpperCase()} ${path}`)
  })
}
