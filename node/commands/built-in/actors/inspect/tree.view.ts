// Console output for `tree`.
import { remarks } from '../../../framework/format/actor-columns.ts'
import { nodeActorPath } from '../../../../hosting/directory/spawn-request.ts'
import type { Branch, NodeCount, tree as command } from './tree.ts'
import type { Style } from '../../../framework/format/style.ts'
import type { ViewOf } from '../../../framework/define.ts'

export const tree: ViewOf<typeof command> = {
  print({ node, nodes, path, branches, left, total }, style) {
    if (path !== null) return branches.flatMap((branch) => subtree(branch, style)).join('\n')
    if (nodes !== undefined) return nodes.map((one) => ofNode(one, branches, style)).join('\n')
    const head = `${style.paint('strong', style.safe(node, 600))}  ${total} actor${total === 1 ? '' : 's'}`
    return [head, ...below({ below: branches, left }, '', style)].join('\n')
  },
}

function ofNode({ node, total, left }: NodeCount, branches: readonly Branch[], style: Style): string {
  const path = nodeActorPath(node)
  const own = branches.filter((branch) => branch.node === node && branch.path !== path)
  const head = `${style.paint('strong', style.safe(node, 600))}  ${total} actor${total === 1 ? '' : 's'}  ${style.paint('faint', style.safe(path, 600))}`
  return [head, ...below({ below: own, left }, '', style)].join('\n')
}

/** A requested subtree is printed unindented, with its full path. */
function subtree(branch: Branch, style: Style): string[] {
  return [lineOf(branch, branch.path, style), ...below(branch, '', style)]
}

function below(
  above: { readonly below: readonly Branch[]; readonly left: number },
  indent: string,
  style: Style,
): string[] {
  const { branch, lastBranch, trunk, more } = style.characters
  const lines = above.below.flatMap((child, at) => {
    const isLast = at === above.below.length - 1 && above.left === 0
    const line = `${indent}${isLast ? lastBranch : branch}${lineOf(child, child.name, style)}`
    return [line, ...below(child, `${indent}${isLast ? ' '.repeat(trunk.length) : trunk}`, style)]
  })
  if (above.left === 0) return lines
  return [
    ...lines,
    `${indent}${lastBranch}${style.paint('faint', `${more} ${above.left} more; see them with --limit, --depth or a path`)}`,
  ]
}

function lineOf(branch: Branch, name: string, style: Style): string {
  const notes = remarks(branch, style)
  const words = [
    style.paint('strong', style.safe(name, 600)),
    style.safe(branch.definition),
    style.status(branch.status),
  ]
  const where = branch.thread === undefined ? '' : style.paint('faint', `  thread ${branch.thread}`)
  return `${words.join('  ')}${notes === '' ? '' : `, ${notes}`}${where}`
}
