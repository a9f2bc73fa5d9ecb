// Console output for `erase`.
import type { erase as command } from './erase.ts'
import type { ViewOf } from '../../framework/define.ts'

export const erase: ViewOf<typeof command> = {
  print({ path, isComplete, erasedOn, pending, absent, children = [], kept = [], entities }, style) {
    if (entities?.count === 0) return style.safe(`"${path}" has no stored entities.`, 1_000)
    if (entities?.isDryRun === true)
      return style.safe(
        `"${path}" has ${counted(entities.count)}, such as ${entities.examples.join(', ')}. Nothing was erased. To erase them all, add --expect ${entities.count}.`,
        1_000,
      )
    const where = erasedOn.length === 0 ? 'no node yet' : erasedOn.join(', ')
    const lines = [
      `Erased ${entities ? `${counted(entities.count)} of ` : ''}${path} on ${where}. The erasure is ${isComplete ? 'complete' : 'not complete'}.`,
      ...children.map((child) => `Also erased its child ${child}.`),
      ...kept.map((child) => `Kept ${child}, which may be shared. Erase it separately if it is not.`),
      ...pending.map(({ node, reason }) => `${node} has not finished: ${reason}`),
      ...absent.map(
        (node) =>
          `${node} is away and erases when it returns. If its disk is destroyed, add --retired ${node}.`,
      ),
      isComplete
        ? 'Earlier backups, exports and projections may still hold the data.'
        : `Check again with --status${entities ? `, for an entity such as ${entities.examples[0]}` : ''}.`,
    ]
    return lines.map((line) => style.safe(line, 1_000)).join('\n')
  },
  isNo: ({ isComplete, entities }) => !isComplete && entities?.isDryRun !== true,
}

function counted(count: number): string {
  return count === 1 ? '1 entity' : `${count} entities`
}
