// Checks that only the owner can access a path that holds secrets.
import { lstat, stat } from 'node:fs/promises'
import { escapeText } from '../../../runtime/faults/escape.ts'
import { Fault } from '../../../runtime/faults/fault.ts'
import { codeOf } from '../../platform/disk-errors.ts'

export interface PathGuard {
  /**
   * Passes if the path is missing, accessible only to its owner, or a read-only file.
   * @throws {Fault} `key-exposed`
   */
  check(path: string, kind: PathKind): Promise<void>
}

/** `secret`: a file managed by another program, which may be a symbolic link. */
export type PathKind = 'file' | 'folder' | 'secret'

/** File system metadata. */
export interface PathState {
  readonly kind: 'file' | 'folder' | 'link' | 'other'
  /** Permission bits. */
  readonly mode: number
  readonly owner: number
}

/** For a disk in memory: it has neither modes nor other users. */
export const openGuard: PathGuard = { check: async () => {} }

/** Checks the real file system. */
export class SystemPathGuard implements PathGuard {
  async check(path: string, kind: PathKind): Promise<void> {
    const state = await stateOf(path, kind)
    // Allow root as owner: it can read everything anyway, and often owns mounted secrets.
    const user = process.getuid?.()
    if (state === undefined) return
    // Root administers the folders of service users.
    const owners = user === undefined ? [] : [user === 0 ? state.owner : user, 0]
    const problem = permissionProblem(state, kind, owners)
    if (problem !== undefined) throw exposed(path, problem, kind)
  }
}

/** Describes the permission problem, if any. @param owners allowed user ids; empty on platforms without them */
export function permissionProblem(
  state: PathState,
  kind: PathKind,
  owners: readonly number[],
): string | undefined {
  const wanted = kind === 'folder' ? 'folder' : 'file'
  if (state.kind === 'link') return 'it is a symbolic link'
  if (state.kind !== wanted) return `it is not a ${wanted}`
  // Platforms without owners report synthetic modes.
  if (owners.length === 0) return undefined
  if (!owners.includes(state.owner)) return `it belongs to user ${state.owner}`
  // Docker and Kubernetes mount secrets read-only, with mode 0444 or 0440.
  if (kind !== 'folder' && (state.mode & 0o333) === 0) return undefined
  const mode = (state.mode & 0o777).toString(8)
  return (state.mode & 0o077) === 0 ? undefined : `its mode is ${mode}, so that others may use it`
}

async function stateOf(path: string, kind: PathKind): Promise<PathState | undefined> {
  try {
    const state = kind === 'secret' ? await stat(path) : await lstat(path)
    const isLink = state.isSymbolicLink()
    const plain = state.isFile() ? 'file' : state.isDirectory() ? 'folder' : 'other'
    return { kind: isLink ? 'link' : plain, mode: state.mode, owner: state.uid }
  } catch (error) {
    if (codeOf(error) === 'ENOENT') return undefined
    throw exposed(path, `stat failed with ${codeOf(error) ?? 'an unknown error'}`, kind)
  }
}

function exposed(path: string, problem: string, kind: PathKind): Fault {
  const mode = kind === 'folder' ? '700' : '600 (440 or 444 for a mounted secret)'
  return new Fault('key-exposed', `Cannot use "${escapeText(path, 300)}": ${problem}`, {
    hint: `Find out who had access, then put a ${kind === 'folder' ? 'folder' : 'file'} of your own with mode ${mode} there.`,
    details: { path },
  })
}
