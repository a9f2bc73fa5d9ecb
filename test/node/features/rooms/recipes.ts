// Loads a recipe's app from the manual, so that tests run what a reader would copy.
import { gunzipSync } from 'node:zlib'
import { readFileSync } from 'node:fs'
import * as Y from 'yjs'
import { readText } from '../../../../scripts/source-tree.ts'

/** Returns the module's path. */
export function recipeApp(snippets, name) {
  const [, code] = /```ts\n(.*?)await using service/s.exec(readText(`docs/recipes/${name}.md`))
  return snippets.write(`${name}.ts`, code.replace(/^import .* from '(y-websocket|ocpp-rpc)'$/m, ''))
}

/** Turns a trace of josephg/editing-traces (CC BY 4.0) into Yjs updates. `seen` is the other author's clock before each. */
export function editsOf(file) {
  const { txns, endContent } = JSON.parse(gunzipSync(readFileSync(file)).toString())
  const authors = [1, 2].map((clientID) => ({
    doc: Object.assign(new Y.Doc(), { clientID }),
    updates: [],
    received: 0,
  }))
  const [counts, edits] = [[], []]
  for (const { agent, parents, patches } of txns) {
    const { doc, updates, received } = authors[agent]
    const count = Math.max(0, ...parents.map((parent) => counts[parent][1 - agent]))
    for (const update of authors[1 - agent].updates.slice(received, count)) Y.applyUpdate(doc, update)
    authors[agent].received = count
    doc.once('update', (update) => updates.push(update))
    doc.transact(() => {
      for (const [position, deleted, inserted] of patches) {
        doc.getText().delete(position, deleted)
        doc.getText().insert(position, inserted)
      }
    })
    counts.push([count, count].with(agent, updates.length))
    edits.push({ agent, update: updates.at(-1), seen: Y.getState(doc.store, 2 - agent) })
  }
  return { edits, endContent }
}
