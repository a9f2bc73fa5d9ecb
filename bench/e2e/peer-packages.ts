// Installs the peers' packages on demand, outside the project, and loads them from there.
import { execFileSync } from 'node:child_process'
import { existsSync, mkdirSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { pathToFileURL } from 'node:url'

const versions = {
  '@colyseus/core': '0.18.17',
  '@hocuspocus/server': '4.7.0',
  '@dbos-inc/dbos-sdk': '5.3.0',
  '@restatedev/restate-sdk': '1.17.2',
  '@restatedev/restate-server': '1.8.1',
  newman: '6.2.1',
  rivetkit: '3.0.0',
} as const

type Peer = keyof typeof versions

/** Packages that must share their dependencies with a peer. */
const companions: Partial<Record<Peer, readonly string[]>> = {
  '@colyseus/core': [
    '@colyseus/schema@5.0.34',
    '@colyseus/sdk@0.18.4',
    '@colyseus/ws-transport@0.18.4',
    'express@5',
  ],
  '@hocuspocus/server': ['@hocuspocus/provider@4.7.0', 'yjs@13', 'y-protocols@1'],
}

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
    execFileSync('npm', [...args, `${name}@${versions[name]}`, ...(companions[name] ?? [])], {
      stdio: ['ignore', 2, 2],
    })
    writeFileSync(entry, `export * from '${name}'\n`)
  }
  return join(folder, 'node_modules')
}

/** The caller declares the part of the package that it uses. */
export async function importPeer(name: Peer, companion: string = name): Promise<unknown> {
  const entry = join(installPeer(name), `../${companion.replace('/', '+')}.mjs`)
  if (!existsSync(entry)) writeFileSync(entry, `export * from '${companion}'\n`)
  return await import(pathToFileURL(entry).href)
}
