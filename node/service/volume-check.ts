// Keeps a project's image from storing its data in the container, where a redeployment would delete it.
import { existsSync, readdirSync, statSync } from 'node:fs'
import { dirname, resolve } from 'node:path'
import { Fault } from '../../runtime/faults/fault.ts'
import type { Environment, Settings } from './settings.ts'

/** A volume is another device than the container's root. The folder need not exist yet. */
export function isOnVolume(folder: string): boolean {
  let existing = resolve(folder)
  while (!existsSync(existing)) existing = dirname(existing)
  return statSync(existing).dev !== statSync('/').dev
}

/**
 * A generated Dockerfile sets `TROUPE_VOLUME=required`. A folder that has data always starts, since refusing it would
 * not save that data.
 * @throws {Fault} `config-invalid`
 */
export function requireVolume(
  { data, journal, store }: Partial<Pick<Settings, 'journal' | 'store'>> & { readonly data: string },
  env: Environment,
  isVolume: (folder: string) => boolean = isOnVolume,
): void {
  const folder = journal ?? data
  if (env['TROUPE_VOLUME'] !== 'required' || store !== undefined || isVolume(folder)) return
  if (existsSync(folder) && readdirSync(folder).length > 0) return
  throw new Fault(
    'config-invalid',
    `Cannot start: ${folder} is no volume, so the data would end with this container`,
    {
      hint: `Mount a volume there, as with "docker run -v troupe-data:${resolve(folder)}", or set TROUPE_STORE. For temporary data, set TROUPE_VOLUME=none.`,
    },
  )
}
