// Decides which files of a folder belong to the graph, and lists them.
import { existsSync } from 'node:fs'
import { readdir } from 'node:fs/promises'
import { join, posix } from 'node:path'
import { messageOf } from '../../shared/values.ts'

export interface FileProblem {
  readonly file: string
  readonly problem: string
}

export interface Listing {
  readonly files: string[]
  /** Hidden and ignored entries, and temporary files of editors and of the system. */
  readonly skipped: string[]
  /** Entries whose content is unknown. They do not count as deleted. */
  readonly problems: FileProblem[]
}

const skippedName =
  /^(\.|~\$|#.*#$|(node_modules|__MACOSX|Thumbs\.db|desktop\.ini|Icon\r|4913)$)|(~|\.(tmp|swp|crswap|crdownload)|___jb_\w+___)$/

export const isLogseqFolder = (root: string): boolean => existsSync(join(root, 'logseq/config.edn'))

/**
 * The same on every system. Paths come from other devices, so a writer checks this and `whyForbidden`, which together
 * exclude every path that could leave the folder.
 */
export function isSkipped(file: string): boolean {
  if (/^logseq\/(bak|version-files)(\/|$)/.test(file) || file.includes('\0')) return true
  return file.split('/').some((name) => name === '' || skippedName.test(name))
}

/** Why this system cannot have a file with the path. Windows would read some of these as a device or another file. */
export function whyForbidden(file: string): string | undefined {
  if (process.platform !== 'win32') return undefined
  const [sign] = /[<>:"\\|?*]|[^ -\uffff]/.exec(file) ?? []
  if (sign !== undefined) return `Windows forbids ${sign < ' ' ? 'control characters' : sign} in a name`
  if (/[. ](\/|$)/.test(file)) return 'Windows forbids a name that ends with a dot or a space'
  const [, device] = /(?:^|\/)(con|prn|aux|nul|(?:com|lpt)[1-9¹²³]) *(?:[./]|$)/i.exec(file) ?? []
  return device && `Windows forbids the name ${device}`
}

/** `enter` is called with each folder before it is read. */
export async function listFiles(
  root: string,
  enter?: (folder: string) => void,
  isIgnored?: (file: string) => boolean,
): Promise<Listing> {
  const listing: Listing = { files: [], skipped: [], problems: [] }
  const visit = async (folder: string): Promise<void> => {
    enter?.(folder)
    const entries = await readdir(join(root, folder), { withFileTypes: true }).catch((error: unknown) => {
      listing.problems.push({ file: folder, problem: messageOf(error) })
      return []
    })
    for (const entry of entries) {
      const file = posix.join(folder, entry.name)
      if (isSkipped(file) || isIgnored?.(file) === true) listing.skipped.push(file)
      else if (entry.isSymbolicLink())
        listing.problems.push({ file, problem: 'symbolic links are not followed' })
      else if (entry.name.includes('\ufffd') && !existsSync(join(root, file)))
        listing.problems.push({ file, problem: 'its name is not UTF-8' })
      else if (entry.isDirectory()) await visit(file)
      else listing.files.push(file)
    }
  }
  await visit('.')
  return listing
}
