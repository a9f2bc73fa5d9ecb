// projections: lists the node's projections, or shows the state of one.
import { escapeText } from '../../../../runtime/faults/escape.ts'
import { Fault } from '../../../../runtime/faults/fault.ts'
import { optional, text } from '../../framework/parameters.ts'
import { defineCommand } from '../../framework/define.ts'
import type { Plain } from '../../../platform/json/plain.ts'
import type { Projection, ProjectionStatus } from '../../../features/projections/projection.ts'
import type { Command } from '../../framework/define.ts'

export interface ProjectionsInput {
  readonly name: string | undefined
}

export interface ProjectionLine {
  readonly name: string
  readonly status: ProjectionStatus
  /** Last journal position processed. */
  readonly position: number
  /** Positions behind the end of the journal. */
  readonly lag: number
  /** Total events applied. */
  readonly applied: number
  readonly skipped: number
  /** Why it stopped, failed to checkpoint or skipped an event; otherwise null. */
  readonly fault: string | null
}

export interface ProjectionList {
  readonly projections: readonly ProjectionLine[]
  /** Present only if a name was given. */
  readonly state?: Plain
}

export const projections: Command<ProjectionsInput, ProjectionList> = defineCommand({
  name: 'projections',
  summary: 'List projections and their progress, or show the state of one.',
  details: 'A failed projection stays listed until it is restarted.',
  risk: 'low',
  role: 'view',
  parameters: { name: optional(text('show only this projection, with its state')) },
  examples: ['projections', 'projections totals'],
  view: async () => (await import('./projections.view.ts')).projections,
  run({ name }, { node }) {
    const { list } = node.projections
    if (name === undefined) return { projections: list.map(lineOf) }
    const found = list.find((projection) => projection.name === name)
    if (found === undefined) throw unknown(name)
    return { projections: [lineOf(found)], state: node.operator.plain(found.state) ?? null }
  },
})

function lineOf(projection: Projection): ProjectionLine {
  const { name, status, position, lag, applied, skipped, fault, lastSkipped } = projection
  const shown = fault ?? lastSkipped
  return {
    name,
    status,
    position,
    lag,
    applied,
    skipped,
    fault: shown === undefined ? null : `${shown.code}: ${shown.message}`,
  }
}

function unknown(name: string): Fault {
  return new Fault(
    'projection-unknown',
    `Cannot show the projection "${escapeText(name, 60)}": not found on this node`,
    { hint: 'List projections with "projections".' },
  )
}
