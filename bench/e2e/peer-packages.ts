// Installs the peers' packages on demand, outside the project, and loads them from there.
import { execFileSync } from 'node:child_process'
import { existsSync, mkdirSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { pathToFileURL } from 'node:url'

const versions = {
  '@dbos-inc/dbos-sdk': '5.3.0',
  '@restatedev/restate-sdk': '1.17.2',
  '@restatedev/restate-server': '1.8.1',
  newman: '6.2.1',
  rivetkit: '3.0.0',
} as const

type Peer = keyof typeof versions

/** Returns the `node_modules` folder that has it. No install script runs, because one would report the installation. */
export function installPeer(name: Peer): string {
  const folder = join(tmpdir(), 'troupe-bench-peers', `${name.replace('/', '+')}@${versions[name]}`)
  const entry = join(folder, 'entry.mjs')
  if (!existsSync(entry)) {
    mkdirSync(folder, { recursive: true })
    const args = [
      'install',
      '--prefix',
      folder,
      '--ignore-scripts',
      '--no-audit',
      '--no-fund',
      '--loglevel=error',
    ]
    execFileSync('npm', [...args, `${name}@${versions[name]}`], { stdio: ['ignore', 2, 2] })
    writeFileSync(entry, `export * from '${name}'\n`)
  }
  return join(folder, 'node_modules')
}

/** The caller declares the part of the package that it uses. */
export async function importPeer(name: Peer): Promise<unknown> {
  return await import(pathToFileURL(join(installPeer(name), '../entry.mjs')).href)
}
