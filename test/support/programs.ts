// Installs the external programs that integration tests and benchmarks run against, once per machine.
// Each function returns undefined if this machine has no way to install the program; the test then reports skipped.
// An installation that is possible but fails throws.
import { execFileSync, spawnSync } from 'node:child_process'
import { createSocket } from 'node:dgram'
import { once } from 'node:events'
import { existsSync, mkdirSync, rmSync, writeFileSync } from 'node:fs'
import { createServer } from 'node:net'
import { DatabaseSync } from 'node:sqlite'
import { tmpdir } from 'node:os'
import { delimiter, join } from 'node:path'

/** Outside the home folder, because servers that refuse to run as root must be able to read it. */
export const toolsFolder: string = process.env['TROUPE_TEST_TOOLS'] ?? join(tmpdir(), 'troupe-test-tools')

/** The environment for test servers: no telemetry, update checks or cloud metadata look-ups. */
export const offlineEnv: NodeJS.ProcessEnv = {
  ...process.env,
  AWS_EC2_METADATA_DISABLED: 'true',
  CHECKPOINT_DISABLE: '1',
  DO_NOT_TRACK: '1',
  HF_HUB_DISABLE_TELEMETRY: '1',
  LITELLM_LOCAL_MODEL_COST_MAP: 'True',
  // Without its bytecode cache, a large Python program compiles every module at each start.
  PYTHONDONTWRITEBYTECODE: undefined,
  TEMPORAL_VERSION_CHECK_DISABLED: '1',
}

const usesBuild = process.env['TEST_BUILD'] === '1'
const resolver = `resolve-source.ts${usesBuild ? '?build' : ''}`

/** The value of `NODE_OPTIONS` that starts Troupe sooner. */
export const sourceNodeOptions: string = `--import=${new URL(resolver, import.meta.url).href}`

/** Node.js arguments for a program that imports Troupe only by its name. The build starts in a third of the time. */
export const packageNodeArgs: readonly string[] = usesBuild ? [] : ['--conditions=troupe-source']

export function findProgram(name: string): string | undefined {
  const folders = [...(process.env['PATH'] ?? '').split(delimiter), '/usr/sbin']
  return folders.map((folder) => join(folder, name)).find((path) => existsSync(path))
}

/** The path of a program, installed from Debian's packages if it is missing and the tests run as root. */
export function debianProgram(name: string, packages: readonly string[] = [name]): string | undefined {
  if (findProgram(name) === undefined && process.getuid?.() === 0 && findProgram('apt-get') !== undefined) {
    using _ = lock('apt')
    const install = ['-o', 'DPkg::Lock::Timeout=300', 'install', '-y', '--no-install-recommends', ...packages]
    try {
      run('apt-get', install)
    } catch {
      // The package lists are missing or outdated.
      run('apt-get', ['update'])
      run('apt-get', install)
    }
  }
  return findProgram(name)
}

/** The `bin` folder of an environment with these conda-forge packages. */
export function condaBin(name: string, packages: readonly string[] = [name]): string | undefined {
  return installOnce(name, 'micromamba', (folder) => {
    run('micromamba', ['create', '-y', '-p', folder, '-c', 'conda-forge', ...packages])
  })
}

/** The `bin` folder of a virtual environment with these Python packages. */
export function pythonBin(name: string, packages: readonly string[] = [name]): string | undefined {
  return installOnce(name, 'python3', (folder) => {
    run('python3', ['-m', 'venv', folder])
    run(join(folder, 'bin/pip'), ['install', '--no-compile', ...packages])
  })
}

/** The folder with the programs of an npm package that the project does not depend on. */
export function npmBin(name: string, version: string): string | undefined {
  return installOnce(name.replace('/', '-'), 'npm', (folder) =>
    run('npm', ['install', '--global', '--prefix', folder, '--ignore-scripts', `${name}@${version}`]),
  )
}

/** A folder in which `go run` finds this Go module, given as `PATH@VERSION`. */
export function goModuleFolder(name: string, module: string): string | undefined {
  debianProgram('go', ['golang-go'])
  const bin = installOnce(name, 'go', (folder) =>
    run('sh', ['-c', 'mkdir "$0" && cd "$0" && go mod init check && go get "$1"', folder, module]),
  )
  return bin && join(bin, '..')
}

/**
 * Reserves a TCP port until this process or thread ends, so that no other test gets it before its server starts or
 * while that server restarts. The reservation is a UDP socket with the same number. The port is below the ephemeral
 * range, so no connection or listener on port 0 takes it either.
 */
export async function freePort(): Promise<number> {
  for (let attempt = 0; attempt < 100; attempt++) {
    const port = 20_000 + Math.floor(Math.random() * 12_000)
    const reservation = createSocket('udp4').unref()
    const probe = createServer()
    try {
      await once(reservation.bind(port, '127.0.0.1'), 'listening')
      await once(probe.listen(port, '127.0.0.1'), 'listening')
      await probe[Symbol.asyncDispose]()
      return port
    } catch {
      reservation.close()
    }
  }
  throw new Error('Cannot find a free port')
}

function installOnce(name: string, installer: string, install: (folder: string) => void): string | undefined {
  const folder = join(toolsFolder, name)
  const marker = join(folder, '.installed')
  if (existsSync(marker)) return join(folder, 'bin')
  if (findProgram(installer) === undefined) return undefined
  using _ = lock(name)
  if (!existsSync(marker)) {
    rmSync(folder, { recursive: true, force: true })
    install(folder)
    writeFileSync(marker, '')
  }
  return join(folder, 'bin')
}

/** Blocks while another test file holds the lock. SQLite provides the file lock, which ends with its process. */
function lock(name: string): Disposable {
  mkdirSync(toolsFolder, { recursive: true })
  const database = new DatabaseSync(join(toolsFolder, `${name}.lock`), { timeout: 900_000 })
  database.exec('PRAGMA journal_mode = MEMORY; BEGIN IMMEDIATE')
  return database
}

function run(program: string, args: readonly string[]): void {
  const env = { ...offlineEnv, DEBIAN_FRONTEND: 'noninteractive' }
  execFileSync(program, args, { env, stdio: 'pipe', maxBuffer: 2 ** 26 })
}

/** The folder of an earlier release, built from its commit; undefined in a copy without the history. */
export function releaseFolder(commit: string): string | undefined {
  const repository = join(import.meta.dirname, '../..')
  if (spawnSync('git', ['cat-file', '-e', commit], { cwd: repository }).status !== 0) return undefined
  const script = 'mkdir "$2" && git -C "$0" archive "$1" | tar -x -C "$2" && cd "$2" && NODE_OPTIONS= npm ci'
  const bin = installOnce(`troupe-${commit}`, 'npm', (folder) =>
    run('sh', ['-c', script, repository, commit, folder]),
  )
  return bin && join(bin, '..')
}

/** The `bin` folder of Keycloak, from Maven; undefined without `mvn`. */
export function keycloakBin(): string | undefined {
  const artifact = 'org.keycloak:keycloak-quarkus-dist:26.5.6:tar.gz'
  const script =
    'mkdir "$0" && cd "$0" && mvn -q -B dependency:copy -Dartifact="$1" -DoutputDirectory=. && tar xzf *.tar.gz --strip-components 1 && rm *.tar.gz'
  return installOnce('keycloak', 'mvn', (folder) => run('sh', ['-c', script, folder, artifact]))
}
