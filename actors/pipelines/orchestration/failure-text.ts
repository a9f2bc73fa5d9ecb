// Describes a failed run for an alert. The fault's own message may quote data or an address, so it is left out.
import type { FaultRecord } from 'troupe'

const kinds: Readonly<Record<string, string>> = {
  'check-failed': 'the rows have failed a check',
  'column-unknown': 'a column is missing',
  'connection-unknown': 'the connection does not exist',
  'connector-failed': 'the system cannot be reached, or has refused the request',
  'file-empty': 'the file is empty',
  'file-invalid': 'the file cannot be read in its format or encoding',
  'file-missing': 'the file is missing',
  'file-too-large': 'the file is too large',
  'option-invalid': 'a setting is wrong',
  'paging-invalid': 'the pages of the API are incomplete',
  'rows-lost': 'rows would be lost',
  'rows-missing': 'rows are missing, or differ from the usual ones',
  'rows-rejected': 'rows were rejected',
  'schema-drifted': 'the columns have changed',
  'sql-failed': 'the query has failed',
  'task-expired': 'it has timed out',
  'task-interrupted': 'its node has stopped too often',
  'value-ambiguous': 'the data can be read in two ways, and needs a decision',
  'value-invalid': 'a value does not fit its column',
}

export function failureText({ code, message, details = {} }: FaultRecord): string {
  const named = (kind: string): string[] =>
    typeof details[kind] === 'string' ? [`the ${kind} "${details[kind]}"`] : []
  const [task = 'a task'] = named('task')
  const subject = [...named('file'), ...named('connection')].join(' of ')
  const failure = `The run has failed in ${task}${subject && `, with ${subject}`}: ${kinds[code] ?? 'an error occurred'} (${code}).`
  // These messages have only the names of files and columns.
  return code === 'rows-missing' ? `${failure} ${message}. The last result is kept.` : failure
}
