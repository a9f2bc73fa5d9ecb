// Decides which files a front end never serves: data, keys and configuration, wherever they lie.
import { existsSync, realpathSync, statSync } from 'node:fs'
import { dirname, relative } from 'node:path'

/** One of these shows that a folder holds data of Troupe, also of another service or of a stopped one. */
const dataMarks = ['journal/identity.json', 'log/../identity.json', 'trust/cluster', 'local-nodes/n1']

export class PrivateFiles {
  readonly #paths: readonly string[]

  /** @param paths files and folders, which need not exist yet */
  constructor(paths: readonly string[]) {
    this.#paths = paths
  }

  /**
   * Compares by inode, so that neither a link nor another spelling reaches a private file.
   * A private folder above the root does not count, because the root is public by the app's own choice.
   * @param file a real path below `root`
   * @param root a real path
   */
  has(file: string, root: string): boolean {
    const hidden = new Set(this.#paths.flatMap((path) => identityOf(path) ?? []))
    for (let path = file; ; path = dirname(path)) {
      if (hidden.has(identityOf(path) ?? '')) return true
      if (path !== file && dataMarks.some((mark) => existsSync(`${path}/${mark}`))) return true
      if (relative(root, path) === '') return false
    }
  }
}

function identityOf(path: string): string | undefined {
  try {
    const { dev, ino } = statSync(path, { bigint: true })
    // Some network file systems number no files.
    return ino === 0n ? realpathSync.native(path) : `${dev} ${ino}`
  } catch {
    return undefined
  }
}
