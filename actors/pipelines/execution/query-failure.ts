// Explains the failure of a query by the values that have turned its columns into text.
import { taskOrder } from '../definition/graph.ts'
import type { FaultRecord } from 'troupe'
import type { Pipeline } from '../definition/pipeline.ts'

type OddValues = Iterable<readonly [column: string, sentence: string]>

/** The fault's message. By itself, it names no value, or the first one of the column, which is rarely the odd one. */
export function withOddValues(
  { code, message }: Pick<FaultRecord, 'code' | 'message'>,
  pipeline: Pipeline,
  failedTask: string,
  oddValuesOf: (task: string) => OddValues | undefined,
): string {
  if (code !== 'sql-failed') return message
  const steps = taskOrder(pipeline, [failedTask], (task) => task.inputs ?? [])
  const queries = steps
    .map(([, { sql, check }]) => sql ?? JSON.stringify(check))
    .join('\n')
    .toLowerCase()
  const causes = steps
    .flatMap(([name]) => Array.from(oddValuesOf(name) ?? []))
    .flatMap(([column, sentence]) => (queries.includes(column.toLowerCase()) ? sentence : []))
  return [message, ...causes].join('. ')
}
