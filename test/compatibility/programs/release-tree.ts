// A release's files from git, with its implementation replaced by today's. Its programs and expectations stay unedited.
import { execFile, execFileSync, spawnSync } from 'node:child_process'
import * as fs from 'node:fs'
import { tmpdir } from 'node:os'
import { dirname, join, relative } from 'node:path'
import { root } from '../../../scripts/source-tree.ts'
import { userEnvironment } from '../../docs/program.ts'
import { harnessModules, implementation, PublicImports } from './public-imports.ts'
import { editTests } from './test-edits.ts'

export interface Release {
  readonly version: string
  readonly commit: string
  /** The value of `TROUPE_COMPATIBILITY` that the upgrade guide gives its programs. */
  readonly compatibility: string
}

export const releases: readonly Release[] = [
  { version: '0.2.0', commit: '6582be52', compatibility: '0.2' },
  { version: '0.3.0', commit: 'cea627fa', compatibility: '0.3' },
  { version: '0.4.0', commit: '5cc15380', compatibility: '' },
  { version: '0.5.0', commit: 'b5fe44e1', compatibility: '' },
  { version: '0.6.0', commit: '70f0c378', compatibility: '' },
  { version: '0.7.0', commit: '252c4515', compatibility: '' },
]

export const hasHistory = releases.every(
  ({ commit }) => spawnSync('git', ['cat-file', '-e', commit], { cwd: root }).status === 0,
)

/** Tests are named `FILE: FULL NAME`. */
export interface TestResults {
  readonly passed: string[]
  readonly failed: Record<string, string>
}

export class ReleaseTree implements Disposable {
  readonly folder = fs.realpathSync(fs.mkdtempSync(join(tmpdir(), 'troupe-release-')))
  readonly #release: Release
  readonly #imports: PublicImports

  constructor(release: Release) {
    this.#release = release
    execFileSync('sh', ['-c', 'git archive "$0" | tar -x -C "$1"', release.commit, this.folder], {
      cwd: root,
    })
    fs.symlinkSync(join(root, 'node_modules'), this.at('node_modules'))
    // Since 0.4.0 each example is a package, and finds Troupe through this link, which an installation makes.
    fs.mkdirSync(this.at('examples/node_modules'), { recursive: true })
    fs.symlinkSync(this.folder, this.at('examples/node_modules/troupe'))
    this.#imports = new PublicImports(this.folder)
  }

  at(path: string): string {
    return join(this.folder, path)
  }

  tests(): string[] {
    return fs.globSync('test/**/*.test.ts', { cwd: this.folder }).toSorted()
  }

  needsOnlyPublic(test: string): boolean {
    return this.#imports.needsOnlyPublic(test)
  }

  /** Makes this folder today's package, so `npm run build` must have run. */
  useBuild(): void {
    for (const path of ['dist', 'package.json'])
      fs.cpSync(join(root, path), this.at(path), { recursive: true })
    this.#replaceImplementation((path) => this.at(`dist/${path.replace(/\.ts$/, '.js')}`))
    // Its examples are compiled with today's types of Node.js, which need this correction.
    const files = `{ "files": [${JSON.stringify(join(root, 'node-types.d.ts'))}],`
    this.#write('tsconfig.json', fs.readFileSync(this.at('tsconfig.json'), 'utf8').replace('{', files))
    // A release's test support imports this module, which is not in the package.
    this.#write(
      'node/inspector/web-build.ts',
      `export * from ${JSON.stringify(join(root, 'node/inspector/web-build.ts'))}`,
    )
  }

  /** Uses today's source, because the harness modules are not in the package. */
  useSource(): void {
    // Tests that compare with an earlier release take it from the history, and would otherwise skip themselves.
    execFileSync('git', ['clone', '--quiet', '--bare', '--shared', root, this.at('.git')])
    // A few tests start a program on the build.
    fs.symlinkSync(join(root, 'dist'), this.at('dist'))
    // The release's own resolver knows only this folder, so threads would take twice as long to start.
    this.#write(
      'test/support/resolve-source.ts',
      `import ${JSON.stringify(join(root, 'test/support/resolve-source.ts'))}`,
    )
    const harness = Object.entries(harnessModules).filter(([path]) => fs.existsSync(this.at(path)))
    this.#replaceImplementation((path) => join(root, path))
    editTests(this.folder)
    for (const path of fs.globSync('actors/*/assets/*.json', { cwd: root }))
      fs.cpSync(join(root, path), this.at(path))
    for (const [path, today] of harness)
      this.#write(path, `export * from ${JSON.stringify(join(root, today))}`)
  }

  /** Resolves with the program's output if it fails. */
  failureOf(cwd: string, program: string, ...args: string[]): Promise<string | undefined> {
    const env = { ...userEnvironment(), TROUPE_COMPATIBILITY: this.#release.compatibility }
    return new Promise((resolve) => {
      execFile(program, args, { cwd: this.at(cwd), env, maxBuffer: 2 ** 28 }, (error, output) =>
        resolve(error === null ? undefined : `${error.message}\n${output}`),
      )
    })
  }

  /** Runs the release's tests with its own configuration. */
  async runTests(files: readonly string[], pattern = '.'): Promise<TestResults> {
    const report = this.at('report.json')
    fs.rmSync(report, { force: true })
    const options = ['--maxWorkers=1', '--reporter=dot', '--reporter=json', `--outputFile=${report}`]
    const failure = await this.failureOf('.', 'vitest', 'run', ...options, '-t', pattern, ...files)
    if (!fs.existsSync(report)) throw new Error(failure)
    const results: TestResults = { passed: [], failed: {} }
    for (const { name, message, assertionResults } of JSON.parse(fs.readFileSync(report, 'utf8'))
      .testResults) {
      const file = relative(this.folder, name)
      if (message) results.failed[file] = message
      for (const { fullName, status, failureMessages } of assertionResults) {
        if (status === 'passed') results.passed.push(`${file}: ${fullName}`)
        if (status === 'failed') results.failed[`${file}: ${fullName}`] = failureMessages.join('\n')
      }
    }
    // The report leaves out unhandled errors and the failed hooks of a suite.
    if (
      failure !== undefined &&
      (/Unhandled Error|Failed Suites/.test(failure) || Object.keys(results.failed).length === 0)
    )
      results.failed['outside of any test'] = failure
    return results
  }

  [Symbol.dispose](): void {
    fs.rmSync(this.folder, { recursive: true, force: true })
  }

  /** Each module keeps its path and its public names, which it takes from today's entry points. */
  #replaceImplementation(locate: (path: string) => string): void {
    const from = (entry: string) => `from ${JSON.stringify(locate(entry))}`
    // Some tests compare a bundled WebAssembly module with its text.
    const texts = fs
      .globSync('actors/**/*.{wat,wasm}', { cwd: this.folder })
      .map((path) => [this.at(path), fs.readFileSync(this.at(path))] as const)
    for (const path of implementation) fs.rmSync(this.at(path), { recursive: true })
    for (const [path, bytes] of texts) {
      fs.mkdirSync(dirname(path), { recursive: true })
      fs.writeFileSync(path, bytes)
    }
    for (const [path, names] of this.#imports.exported)
      this.#write(path, Array.from(names, ([name, entry]) => `export { ${name} } ${from(entry)}`).join('\n'))
    for (const entry of this.#imports.entries) this.#write(entry, `export * ${from(entry)}`)
    fs.symlinkSync(locate('troupe.ts'), this.at('troupe.ts'))
  }

  #write(path: string, text: string): void {
    fs.mkdirSync(dirname(this.at(path)), { recursive: true })
    fs.writeFileSync(this.at(path), `${text}\n`)
  }
}
