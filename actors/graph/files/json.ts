// Reads a JSON export, a list of rows, `{ nodes, edges }` or JSON Lines.
import JSON5 from 'json5'
import { isRecord, messageOf } from '../validation.ts'

export const jsonFormat = 'troupe-graph/1'

export function readJson(text: string): unknown[] {
  const value = parseLeniently(text)
  if (!isRecord(value) || 'id' in value || !('nodes' in value || 'edges' in value)) return [value].flat()
  const { format, nodes = [], edges = [], links = [] } = value
  if (typeof format === 'string' && format.startsWith('troupe-graph/') && format !== jsonFormat)
    throw new Error(`it has the format ${format}; upgrade Troupe`)
  return [nodes, edges, links].flat()
}

/** A line that cannot be read is returned as an error. */
export function readJsonLines(text: string): unknown[] {
  const lines = text.split(/[\r\n]/).filter((line) => line.trim() !== '')
  return lines.map((line) => {
    try {
      return parseLeniently(line)
    } catch (error) {
      return new Error(messageOf(error))
    }
  })
}

function parseLeniently(text: string): unknown {
  try {
    return JSON.parse(text, exactNumber)
  } catch {
    return JSON5.parse(text)
  }
}

/** An integer that a number cannot hold, such as a 64-bit ID, stays text. */
function exactNumber(_key: string, value: unknown, { source = '' }: { source?: string } = {}): unknown {
  return typeof value === 'number' && /^-?\d{16,}$/.test(source) && String(value) !== source ? source : value
}
