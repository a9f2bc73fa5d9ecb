// Runs the generated programs on a release from git, or on today's source. A release uses today's dependencies.
import { execFile } from 'node:child_process'
import * as fs from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { promisify } from 'node:util'
import { root } from '../../scripts/source-tree.ts'
import { releases } from '../compatibility/programs/release-tree.ts'
import { userEnvironment } from '../docs/program.ts'

/** The text of each observed value, by the name of its input. */
export type Observed = Readonly<Record<string, string>>

export interface Input {
  readonly seed: number
  readonly rounds: number
}

const run = promisify(execFile)

/** @param settings values of `TROUPE_COMPATIBILITY`, for each of which it returns one result */
export async function observeOn(
  version: string,
  settings: readonly string[],
  { seed, rounds }: Input,
): Promise<Observed[]> {
  using scratch = fs.mkdtempDisposableSync(join(tmpdir(), 'troupe-differential-'))
  const tree = version === 'today' ? root : await unpack(version, scratch.path)
  const [main, output] = [
    join(tree, 'test/differential/programs/main.ts'),
    join(scratch.path, 'observed.json'),
  ]
  // Earlier releases have bugs on the oldest Node.js, so they always run on the project's own.
  const node = tree === root ? process.execPath : join(root, 'node_modules/.bin/node')
  const results: Observed[] = []
  for (const setting of settings) {
    const env = {
      ...userEnvironment(),
      NODE_OPTIONS: '--conditions=troupe-source',
      TROUPE_COMPATIBILITY: setting,
      // The shared cache would keep the files of each temporary folder.
      ...(tree !== root && { NODE_COMPILE_CACHE: join(scratch.path, 'cache') }),
    }
    await run(node, [main, String(seed), String(rounds), output], {
      cwd: scratch.path,
      env,
      timeout: 500_000,
    })
    results.push(JSON.parse(fs.readFileSync(output, 'utf8')))
  }
  return results
}

async function unpack(version: string, folder: string): Promise<string> {
  const { commit } = releases.find((release) => release.version === version)!
  await run('sh', ['-c', 'git archive "$0" ":!test" ":!docs" | tar -x -C "$1"', commit, folder], {
    cwd: root,
  })
  fs.symlinkSync(join(root, 'node_modules'), join(folder, 'node_modules'))
  fs.cpSync(import.meta.dirname, join(folder, 'test/differential'), { recursive: true })
  return folder
}
