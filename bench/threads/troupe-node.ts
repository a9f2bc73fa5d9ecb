// Starts a multi-threaded node with the benchmark actors loaded.
import { startNode } from 'troupe'
import type { Node } from 'troupe'

export function startThreadedNode(threads: number): Promise<Node> {
  const extension = import.meta.url.endsWith('.ts') ? 'ts' : 'js'
  return startNode({ threads, load: [new URL(`./actors.${extension}`, import.meta.url).href] })
}
