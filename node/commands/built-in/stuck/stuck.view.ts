// Console output for the `stuck` commands.
import { valueLine } from '../../framework/format/value.ts'
import { lossText } from './loss-text.ts'
import type { HungLine } from '../../admin/repair/hung-items.ts'
import type { Style } from '../../framework/format/style.ts'
import type { View } from '../../framework/format/view.ts'
import type { StuckLine } from '../../admin/repair/stuck-items.ts'
import type { StuckActed, StuckList } from './stuck.ts'

export const stuckLs: View<StuckList> = {
  print({ items, total, failing = [], hung = [] }, style) {
    const failures = failing.map(({ path, message }) =>
      style.paint(
        'bad',
        style.safe(`${path} has failed lately, so work for it may be waiting: ${message}`, 600),
      ),
    )
    failures.push(...hung.flatMap((item) => hungLines(item, style)))
    if (hung.length > 0)
      failures.push('To end a hung handler or step, use "stuck retry --id ID" or "stuck discard --id ID".')
    if (total === 0)
      return (
        failures.join('\n') ||
        style.paint('good', `${style.characters.ok} nothing is stuck on the running nodes`) +
          '\nA message or timer is listed once it has failed there. If the service is stopped, start it and look again.'
      )
    const shown = items.length < total ? `; ${items.length} are shown` : ''
    return [...items.flatMap((item) => itemLines(item, style)), ...failures, `${total} stuck${shown}`].join(
      '\n',
    )
  },
}

export const stuckActed: View<StuckActed> = {
  print: ({ action, count }) =>
    count === 0
      ? 'No stuck work matches. A hung handler or step, and a run that waits for a decision, need their --id.'
      : `${count} ${action === 'retry' ? 'retried' : 'discarded'}`,
}

function itemLines(item: StuckLine, style: Style): string[] {
  const { id, kind, holder, path, message, payload, behind, since, error, line } = item
  const place = kind === 'message' ? `from ${holder} to ${path}` : `of ${path}`
  return [
    `${id}  ${style.paint('strong', style.safe(`${kind} "${message}" ${place}`, 300))}`,
    `  since    ${since}${behind === 0 ? '' : `, with ${behind} more behind it`}`,
    ...(payload === null ? [] : [`  payload  ${valueLine(payload, style, 200)}`]),
    `  error    ${style.paint('bad', style.safe(error, 500))}`,
    ...(item.needsDecision === true ? [`  decide   with "workflow show ${style.safe(path, 300)}"`] : []),
    ...(line === null ? [] : [`  line     ${style.safe(line, 200)}`]),
  ]
}

function hungLines(item: HungLine, style: Style): string[] {
  const { id, kind, name, path, queue, sinceMs } = item
  const loss = lossText(item)
  return [
    `${id}  ${style.paint('strong', style.safe(`hung ${kind} "${name}" of ${path}`, 300))}`,
    `  since    ${new Date(sinceMs).toISOString()}`,
    ...(loss === undefined ? [] : [`  if ended ${style.safe(loss, 500)}`]),
    ...(queue === undefined ? [] : [`  blocks   a slot of ${style.safe(queue, 200)}`]),
  ]
}
