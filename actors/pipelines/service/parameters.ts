// Parameters that the server's commands and the local CLI share.
import { param } from 'troupe'
import { jsonCheckedLater } from '../../shared/checked-later.ts'
import type { Params } from '../definition/pipeline.ts'

/** Rows in a preview of a pipeline's data. */
const previewRowsMax = 10_000

export const runNumber = param.count('run number', { min: 1, max: Number.MAX_SAFE_INTEGER })
export const params = param.option(jsonCheckedLater<Params>('parameter values, such as {region: "EU"}'))
export const limit = param.optionOr(param.count('rows to show', { min: 0, max: previewRowsMax }), 100)
export const dryRunLimit = param.optionOr(
  param.count('rows to show for each task', { min: 0, max: previewRowsMax }),
  10,
)
export const dateRange = { from: param.text('first date, such as 2025-01-01'), to: param.text('last date') }
export const taskRows = {
  task: param.text('task name'),
  run: param.option(runNumber),
  rejected: param.flag('show the rejected rows with their reasons'),
  limit,
}

export const repairs = {
  repair: param.flag('write the missing and changed rows'),
  deleteExtra: param.flag('with --repair, also delete the rows that the sources do not have'),
}

export const replicaSelection = {
  schema: param.option(param.text('schema of the source; default public')),
  into: param.option(param.text('schema or database in the target')),
  exclude: param.repeated(param.text('table or TABLE.COLUMN to leave out, from now on')),
  include: param.repeated(param.text('excluded table or column to copy again')),
  publication: param.option(param.text('existing publication to use, which selects the tables')),
}

export const accept = param.flag('write the result of a run that has failed with rows-missing')
