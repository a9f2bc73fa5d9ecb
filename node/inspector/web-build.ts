// Locates the built web UI. The package ships it; a clone builds it with Vite when its sources have changed.
import { createHash, randomUUID } from 'node:crypto'
import { execFile } from 'node:child_process'
import { existsSync } from 'node:fs'
import { fileURLToPath } from 'node:url'
import { glob, readFile, rename, rm } from 'node:fs/promises'
import { join } from 'node:path'
import { promisify } from 'node:util'
import { Fault } from '../../runtime/faults/fault.ts'

/** Pages may import any module of their family. */
const sources = [
  'node/{inspector,client}/**/*.*',
  'actors/**/*.{ts,tsx,css,svg,json}',
  'runtime/{base,faults,contracts,protocol,definitions}/**/*.ts',
  'node/{commands,platform/json}/**/*.ts',
  'package-lock.json',
]

let building: Promise<string> | undefined

/** @throws {Fault} `inspector-unavailable` */
export async function webFolder(): Promise<string> {
  if (!import.meta.url.endsWith('.ts')) return fileURLToPath(new URL('./public/', import.meta.url))
  return await (building ??= build().finally(() => (building = undefined)))
}

async function build(): Promise<string> {
  const root = fileURLToPath(new URL('../../', import.meta.url))
  const hash = createHash('sha256')
  const files = await Array.fromAsync(glob(sources, { cwd: root }))
  for (const file of files.toSorted()) hash.update(file).update(await readFile(join(root, file)))
  const folder = join(root, 'node_modules/.cache/inspector', hash.digest('hex').slice(0, 16))
  if (existsSync(folder)) return folder

  // A child process keeps the node responsive, and the rename lets several nodes or threads build at once.
  const draft = `${folder}.${randomUUID()}`
  const args = [
    'node_modules/vite/bin/vite.js',
    'build',
    '--config',
    'node/inspector/vite.config.ts',
    '--outDir',
    draft,
    // Vite allows one build per project, but these do not share an output folder.
    '--bypass-lock',
  ]
  try {
    await promisify(execFile)(process.execPath, args, {
      cwd: root,
      env: { ...process.env, NODE_ENV: 'production', NO_COLOR: '1' },
    })
    await rename(draft, folder)
  } catch (error) {
    await rm(draft, { recursive: true, force: true })
    if (!existsSync(folder))
      throw new Fault('inspector-unavailable', `Cannot build the inspector: ${(error as Error).message}`, {
        hint: 'Run "npm ci", or fix the error and reload the page.',
      })
  }
  return folder
}
