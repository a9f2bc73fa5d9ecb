// The previous release's files from git, with today's build in place of its implementation.
import { execFile, execFileSync, spawnSync } from 'node:child_process'
import * as fs from 'node:fs'
import { tmpdir } from 'node:os'
import { dirname, join, relative } from 'node:path'
import { root } from '../../../scripts/source-tree.ts'
import { userEnvironment } from '../../docs/program.ts'
import { edits } from './edits.ts'
import { implementation, PublicImports } from './public-imports.ts'

/** Release 0.9.0. */
const commit = '7a56f662'

export const hasHistory = spawnSync('git', ['cat-file', '-e', commit], { cwd: root }).status === 0

/** Tests are named `FILE: FULL NAME`. */
export interface TestResults {
  readonly passed: string[]
  readonly failed: Record<string, string>
}

export class ReleaseTree implements Disposable {
  readonly folder = fs.realpathSync(fs.mkdtempSync(join(tmpdir(), 'troupe-release-')))
  readonly #imports: PublicImports

  /** `prepare` can still use the release's own implementation. */
  constructor(prepare?: (folder: string) => void) {
    execFileSync('sh', ['-c', 'git archive "$0" | tar -x -C "$1"', commit, this.folder], {
      cwd: root,
    })
    fs.symlinkSync(join(root, 'node_modules'), this.at('node_modules'))
    // Each example is a package, and finds Troupe through this link, which an installation makes.
    fs.mkdirSync(this.at('examples/node_modules'), { recursive: true })
    fs.symlinkSync(this.folder, this.at('examples/node_modules/troupe'))
    this.#imports = new PublicImports(this.folder)
    prepare?.(this.folder)
    for (const { file, find, replace } of edits) {
      const text = fs.readFileSync(this.at(file), 'utf8')
      if (!text.includes(find)) throw new Error(`${file} does not contain ${find}`)
      fs.writeFileSync(this.at(file), text.replaceAll(find, replace))
    }
    // Its manual is compiled together with its type tests. These ones use internal modules or refused settings.
    for (const path of fs.globSync('test/types/{released-*,schemas.*}', { cwd: this.folder }))
      fs.rmSync(this.at(path))
    this.#useBuild()
  }

  at(path: string): string {
    return join(this.folder, path)
  }

  /** Makes this folder today's package, so `npm run build` must have run. */
  #useBuild(): void {
    for (const path of ['dist', 'package.json'])
      fs.cpSync(join(root, path), this.at(path), { recursive: true })
    this.#replaceImplementation((path) => this.at(`dist/${path.replace(/\.ts$/, '.js')}`))
    // These modules of its test support depend on internal code.
    this.#write('test/support/defaults.ts', 'export function resetDefaults() {}')
    this.#write(
      'node/inspector/web-build.ts',
      `export * from ${JSON.stringify(join(root, 'node/inspector/web-build.ts'))}`,
    )
  }

  /** Resolves with the program's output if it fails. */
  failureOf(cwd: string, program: string, ...args: string[]): Promise<string | undefined> {
    const env = userEnvironment()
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
    // The report leaves out the differences of assertions, unhandled errors and the failed hooks of a suite.
    if (failure !== undefined) results.failed['output'] = failure
    return results
  }

  [Symbol.dispose](): void {
    fs.rmSync(this.folder, { recursive: true, force: true })
  }

  /** Each module keeps its path and its public names, which it takes from today's entry points. */
  #replaceImplementation(locate: (path: string) => string): void {
    const from = (entry: string) => `from ${JSON.stringify(locate(entry))}`
    for (const path of implementation) fs.rmSync(this.at(path), { recursive: true })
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
