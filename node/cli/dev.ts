// `troupe dev`: runs a service and replaces it whenever one of the app's files changes.
import { mkdir, readFile, writeFile } from 'node:fs/promises'
import { join, relative, resolve } from 'node:path'
import { Fault } from '../../runtime/faults/fault.ts'
import { faultText } from '../commands/framework/format/fault-text.ts'
import { helpPage } from '../commands/framework/format/help-page.ts'
import { Style } from '../commands/framework/format/style.ts'
import * as param from '../commands/framework/param.ts'
import { readArguments } from '../console/parser/arguments.ts'
import { takeDebugAddress } from './dev/debug-address.ts'
import { FileWatcher } from './dev/file-watcher.ts'
import { ForwardingPort } from '../server/http/forwarding-port.ts'
import { faultOf, Reloader } from './dev/reloader.ts'
import { startVite, viteConfigIn } from './dev/vite-server.ts'
import { randomToken } from '../server/http/login/authenticator.ts'
import { loadConfiguration } from '../service/configuration.ts'
import { devVariables } from '../service/env-file.ts'
import { program } from '../service/program.ts'
import { runningService } from '../service/service-file.ts'
import { privatePathsOf } from '../service/private-paths.ts'
import { serviceOptionsOf, settingTable } from '../service/settings.ts'
import { noteProjectFile } from './unknown-command.ts'
import type { AnySignature } from '../commands/framework/signature.ts'
import type { Token } from '../console/parser/tokens.ts'
import type { DevSession, Started } from './dev/protocol.ts'
import type { ConfigFlags } from '../service/configuration.ts'

interface DevFlags extends ConfigFlags {
  readonly envFile?: string
  readonly inspect?: boolean
  readonly vite?: string
  readonly noVite?: boolean
}

const { stdout, stderr, env } = process
const { config, set } = program.parameters

export const dev: AnySignature = {
  name: 'troupe dev',
  summary: 'Run a service, and reload it when a file that the app imports changes.',
  details:
    'Data and logins are kept. If the new version does not load or start, the error is shown and the previous one keeps running. Takes the options of "troupe serve", with --threads 0 and --strict as defaults.',
  risk: 'high',
  role: 'admin',
  parameters: {
    config,
    set,
    envFile: param.option(param.file('file of environment variables; default .env, if it exists')),
    inspect: param.flag('let a debugger attach to the app at 127.0.0.1:9229'),
    vite: param.option(
      param.file('folder of the Vite project; default the working directory, if it has a vite.config file'),
    ),
    noVite: param.flag("serve the built front end instead of running Vite's dev server"),
    ...settingTable,
  },
  examples: ['troupe dev --app ./app.ts', 'troupe dev --config troupe.yaml'],
}

/** Returns the exit code. @throws {Fault} if the settings are wrong, or the port or the data folder is in use */
export async function runDev(args: readonly Token[], signal: AbortSignal): Promise<number> {
  const { values, isHelp } = await readArguments(dev, args)
  if (isHelp) {
    stdout.write(`${helpPage(dev, new Style({ env, isTerminal: stdout.isTTY }))}\n`)
    return 0
  }
  const { vite: viteGiven, noVite, envFile, inspect, ...flags } = values as DevFlags
  // Each version reads the file again, so its variables must not be inherited from this process.
  const variables = { ...env, ...devVariables(envFile) }
  const configFiles = [flags.config ?? variables['TROUPE_CONFIG'] ?? '', envFile ?? '.env'].filter(
    (file) => file !== '',
  )
  const watcher = new FileWatcher()
  for (const file of [...configFiles, 'tsconfig.json', 'package.json', 'package-lock.json'])
    watcher.add(resolve(file))
  noteProjectFile(flags['config'])
  const { settings, ...appConfig } = await loadConfiguration(flags, variables)
  const options = { ...serviceOptionsOf(settings, variables), ...appConfig }
  const { data, http = {}, adminToken } = options
  await checkUnused(data)

  await using cleanup = new AsyncDisposableStack()
  const port = cleanup.adopt(new ForwardingPort(), (open) => open.close())
  const address = await port.open(http)
  const viteFolder =
    noVite === true ? undefined : (viteGiven ?? (viteConfigIn('.') === undefined ? undefined : '.'))
  const vite = viteFolder === undefined ? undefined : await startVite(viteFolder, privatePathsOf(options))
  cleanup.defer(() => vite?.close())
  const session: DevSession = {
    flags: { ...flags, data },
    envFile,
    address,
    debugAddress: takeDebugAddress(inspect === true),
    adminToken: adminToken ?? (await storedToken(data)),
    loginCode: randomToken(),
    vitePort: vite?.port,
  }
  const reloader = cleanup.adopt(new Reloader({ session, port, watcher, warn }), (open) => open.close())
  await reloadOnChange(reloader, watcher, session, signal)
  return 0
}

async function reloadOnChange(
  reloader: Reloader,
  watcher: FileWatcher,
  session: DevSession,
  signal: AbortSignal,
): Promise<void> {
  let isAnnounced = false
  let changed: string[] = []
  while (!signal.aborted) {
    const beganMs = performance.now()
    const changes = watcher.changes(signal)
    try {
      const started = await reloader.reload(changes)
      if (started !== undefined) {
        const files = changed.map((path) => relative('.', path)).join(', ')
        const reloaded = `Reloaded in ${Math.round(performance.now() - beganMs)} ms: ${files}`
        stdout.write(`${isAnnounced ? reloaded : announcement(started, session)}\n`)
        isAnnounced = true
      }
    } catch (error) {
      warn(faultOf(error))
      stderr.write(
        reloader.isRunning ? 'The previous version is still running.\n' : 'Waiting for a change.\n',
      )
    }
    changed = await changes
  }
}

function announcement(
  { url, apps, hasFrontEnd }: Started,
  { flags, loginCode, vitePort }: DevSession,
): string {
  return [
    `Running ${apps.join(', ')}${vitePort === undefined ? '' : ' with Vite'}; data in ${flags.data}`,
    `Listening on ${url}`,
    ...(vitePort === undefined || hasFrontEnd
      ? []
      : ['The page is not served, because no app declares "web".']),
    `Log in to the inspector: ${url}/login?code=${loginCode}`,
  ].join('\n')
}

function warn(fault: Fault): void {
  stderr.write(`${faultText(fault, new Style({ env, isTerminal: stderr.isTTY }))}\n`)
}

async function checkUnused(data: string): Promise<void> {
  const service = await runningService(data)
  if (service === undefined) return
  throw new Fault(
    'folder-locked',
    `Cannot use "${data}": process ${service.pid} serves it at ${service.url}`,
    {
      hint: 'Stop that service, or choose another folder with --data.',
    },
  )
}

/** The token signs the administrator's browser sessions, so keeping it keeps them valid for the next `troupe dev`. */
async function storedToken(data: string): Promise<string> {
  const file = join(data, 'dev-token')
  const stored = (await readFile(file, 'utf8').catch(() => '')).trim()
  if (stored !== '') return stored
  const token = randomToken()
  await mkdir(data, { recursive: true })
  await writeFile(file, `${token}\n`, { mode: 0o600 })
  return token
}
