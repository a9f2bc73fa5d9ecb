// Renames a node and its file, and updates the links to it.
import { posix } from 'node:path'
import { Fault } from 'troupe'
import { fold, replaceLinks } from '../markup.ts'
import { aliasesOf } from '../store/link-index.ts'
import { contentOf, copyState, defaultTitle, getField, setField } from '../store/node-state.ts'
import { parseOperations } from '../store/operations.ts'
import { fileOf, isPortablePath, place, setContent } from './node-file.ts'
import { bytesOf, isPlainText } from './source-file.ts'
import type { Attachment } from '../model.ts'
import type { Graph, UpdateResult } from '../store/graph.ts'
import type { NodeState } from '../store/node-state.ts'

/** Throws `graph-node-unknown`, `graph-update-invalid`, or `version-conflict` if the new ID is taken. */
export function renameNode(graph: Graph, from: string, to: string, author?: string): UpdateResult {
  graph.get(from)
  parseOperations([{ op: 'put', id: to }])
  if (graph.index.typeOf(to) !== undefined)
    throw new Fault('version-conflict', `The node "${to}" already exists`, { hint: 'Use another ID.' })
  const { links, database } = graph.index
  const canvases = database.column<string>("SELECT id FROM nodes WHERE type = 'file' AND id LIKE '%.canvas'")
  const sources = graph.edges({ to: from, type: 'wikilink', limit: -1 }).map((edge) => edge.from)
  if (sources.length > 0 && /[[\]#|]/.test(to))
    throw new Fault('graph-update-invalid', `Cannot rename "${from}": links cannot lead to "${to}"`, {
      hint: 'Leave out the characters []#|.',
    })
  return graph.transact((transaction) => {
    const before = copyState(transaction.state(from))
    if (before.file !== undefined && !isPortablePath(to))
      throw new Fault(
        'graph-update-invalid',
        `Cannot rename "${from}": "${to}" cannot be the name of its file`,
        {
          hint: 'Leave out ".md", a leading dot and the characters <>:"\\|?*.',
        },
      )
    transaction.move(from, to)
    const moved = transaction.state(to)
    const paths = [fileOf(place(before, from)).file, fileOf(moved).file] as const
    const names = new Set(aliasesOf(contentOf(to, moved)).map(fold))
    for (const id of new Set([from, ...sources, ...canvases])) {
      const newId = id === from ? to : id
      const retarget = (target: string, isWiki: boolean): string | undefined => {
        const found = links.resolve(id, target)?.id
        const isRelative = !isWiki || target.startsWith('.')
        if (found === undefined || (found !== from && !(id === from && isRelative))) return undefined
        const destination = found === from ? to : found
        if (isRelative) return posix.relative(`/${posix.dirname(newId)}`, `/${destination}`)
        // A link by a title or an alias stays as it is, unless that title has changed with the name.
        if (!fold(`/${from}`).endsWith(fold(`/${target}`.replace('//', '/'))))
          return target.startsWith('((') || names.has(fold(target)) ? undefined : contentOf(to, moved).title
        const holder = links.resolve(newId, defaultTitle(to))?.id ?? from
        return target.includes('/') || holder !== from ? to : defaultTitle(to)
      }
      rewriteLinks(transaction.state(newId), retarget)
      if (canvases.includes(id)) rewriteCanvas(graph, transaction.state(newId), paths, retarget)
    }
  }, author)
}

type Retarget = Parameters<typeof replaceLinks>[1]

/** Changes the files that cards show and the links in their texts, and keeps the layout of the JSON. */
function rewriteCanvas(
  graph: Graph,
  state: NodeState,
  [from, to]: readonly [string, string],
  retarget: Retarget,
): void {
  const file = fileOf(state)
  const stored = getField(state, `file:${file.attachment}`) as Attachment | null
  if (stored === null || !graph.hasFile(stored)) return
  const bytes = file.content === undefined ? graph.readFile(stored.hash) : bytesOf(file)
  if (!isPlainText(file.file, bytes)) return
  const values = /(?<="(file|background|text)"\s*:\s*)"(?:[^"\\\p{Cc}]|\\["\\/bfnrt]|\\u[\da-fA-F]{4})*"/gu
  const text = bytes.toString().replace(values, (json, key: string) => {
    const value = JSON.parse(json) as string
    const changed = key === 'text' ? replaceLinks(value, retarget) : fold(value) === fold(from) ? to : value
    return changed === value ? json : JSON.stringify(changed)
  })
  if (text === bytes.toString()) return
  setContent(state, file, text)
}

function rewriteLinks(state: NodeState, retarget: Retarget): void {
  const rewrite = (_: string, value: unknown): unknown =>
    typeof value === 'string' ? replaceLinks(value, retarget) : value
  state.text = replaceLinks(state.text, retarget)
  for (const [key, json] of state.fields)
    if (key.startsWith('property:')) setField(state, key, JSON.parse(json, rewrite))
}
