// Chooses between the rules of 0.4.0 and of 0.5.0 where they contradict each other, as over a refreshed table.
// A graph keeps the rules of 0.5.0 once any device has imported with them, which its records of rows and edges show.
import { setImmediate as nextTurn } from 'node:timers/promises'
import { edgeRecordPrefix } from '../store/node-state.ts'
import { rowRecordPrefix } from './source-file.ts'
import type { FeedLog } from '../store/feed-log.ts'
import type { Graph } from '../store/graph.ts'

export type ImportRules = '0.4' | '0.5'

/** Part of each record that is written with the rules of 0.4.0. */
export const earlierRulesMark = { rules: '0.4' } as const

const markText = JSON.stringify(earlierRulesMark).slice(1, -1)
const recordPrefixes = [rowRecordPrefix, edgeRecordPrefix] as const
/** The local record with the result of the last search, and the version of the graph that it has covered. */
const searchRecord = 'import-rules-1'

/** The rules of a graph whose compatibility is `0.4` or earlier. */
export async function storedRulesOf({ index: { documents } }: Graph, log: FeedLog): Promise<ImportRules> {
  const last = log.readLocal<{ rules: ImportRules; version: number }>(searchRecord)
  if (last?.rules === '0.5') return last.rules
  const { version } = log
  let rules: ImportRules = '0.4'
  for (const names of documents.mentioning(recordPrefixes, markText, last?.version ?? 0)) {
    if (names.some((name) => documents.state(name).fields.entries().some(isLaterRecord))) {
      rules = '0.5'
      break
    }
    await nextTurn()
  }
  log.writeLocal(searchRecord, { rules, version })
  return rules
}

function isLaterRecord([field, json]: [string, string]): boolean {
  return recordPrefixes.some((prefix) => field.startsWith(prefix)) && !json.includes(markText)
}
