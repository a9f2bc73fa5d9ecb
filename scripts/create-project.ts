// `npm run new DIR`: creates a user's project with its own copy of this checkout's build, and installs it.
import { execFileSync } from 'node:child_process'
import { dirname, resolve } from 'node:path'

const root = dirname(import.meta.dirname)
const [given, ...options] = process.argv.slice(2)
const { INIT_CWD = '.', npm_execpath: npm } = process.env

function run(cwd: string, ...args: string[]): string {
  return execFileSync(process.execPath, args, {
    cwd,
    encoding: 'utf8',
    stdio: ['ignore', 'pipe', 'inherit'],
  }).trim()
}

if (given === undefined || given.startsWith('-') || npm === undefined) {
  process.stderr.write('usage: npm run new -- DIR [--template web]\n')
  process.exit(2)
}
const dir = resolve(INIT_CWD, given)
try {
  run(root, 'dist/troupe.js', 'init', dir, ...options)
  run(dir, npm, 'install')
  process.stdout.write(`Created ${dir}. With Node.js 24.7 or newer, run "npm run dev" there.\n`)
} catch (error) {
  // A program that has failed has already said why.
  if (!('status' in (error as object))) throw error
  process.exitCode = 1
}
