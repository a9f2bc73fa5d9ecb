// Builds the graph's bundled agents from their WebAssembly text: node scripts/graph-agents.ts
import { readFileSync, writeFileSync } from 'node:fs'
import loadWabt from 'wabt'

export const agentFolder: URL = new URL('../actors/graph/agents/assets/', import.meta.url)
const wabt = await loadWabt()
const read = (file: string): string => readFileSync(new URL(file, agentFolder), 'utf8')

export function assemble(source: string): Buffer {
  const expanded = source.replace(/;; include (\S+)/g, (_, file: string) => read(file))
  const module = wabt.parseWat('agent.wat', new TextEncoder().encode(expanded))
  module.validate()
  return Buffer.from(module.toBinary({}).buffer)
}

if (import.meta.main) {
  for (const name of ['tagger', 'tasks'])
    writeFileSync(new URL(`${name}.wasm`, agentFolder), assemble(read(`${name}.wat`)))
}
