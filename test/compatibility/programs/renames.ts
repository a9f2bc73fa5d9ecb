// Follows files from one commit to another.
import { execFileSync } from 'node:child_process'
import { root } from '../../../scripts/source-tree.ts'

/** The later path of each file that has moved. Without `to`, that is its path in the working tree. */
export function renamesBetween(from: string, to?: string): Map<string, string> {
  const commits = to === undefined ? [from] : [from, to]
  const lines = execFileSync('git', ['diff', '-M', '-l0', '--name-status', '--diff-filter=R', ...commits], {
    cwd: root,
    encoding: 'utf8',
  })
  return new Map(Array.from(lines.matchAll(/^R\d+\t(.+)\t(.+)$/gm), ([, former, later]) => [former!, later!]))
}
