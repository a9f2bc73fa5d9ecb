// Deterministic positions for the nodes of a graph.

export interface Point {
  x: number
  y: number
}

/** An edge between node indexes. */
export type Pair = readonly [from: number, to: number]

export const nodeSize = { width: 176, height: 58 }

export const layouts = { layers, circle, force }

/** How far each edge curves sideways, so that no other edge or node hides it. */
export function bendsOf(points: readonly Point[], pairs: readonly Pair[]): number[] {
  const byDirection = Map.groupBy(pairs, (pair) => pair.join())
  return pairs.map((pair) => {
    const [a, b] = pair.map((index) => points[index]) as [Point, Point]
    const isInTheWay = ({ x, y }: Point): boolean => {
      const along = (x - a.x) / (b.x - a.x)
      return along > 0 && along < 1 && Math.abs(a.y + along * (b.y - a.y) - y) < nodeSize.height / 2
    }
    const lane =
      (byDirection.get(pair.join())?.indexOf(pair) ?? 0) + Number(byDirection.has(pair.toReversed().join()))
    return 40 * lane + (points.some(isInTheWay) ? 90 : 0)
  })
}

/** Left to right by the longest path from a source. Edges that close a cycle are ignored. */
function layers(count: number, pairs: readonly Pair[]): Point[] {
  const incoming = Map.groupBy(pairs, ([, to]) => to)
  const sourcesOf = (node: number): number[] => (incoming.get(node) ?? []).map(([from]) => from)
  const ranks = new Map<number, number>()
  const rankOf = (node: number): number => {
    if (!ranks.has(node)) {
      ranks.set(node, -1)
      ranks.set(node, Math.max(-1, ...sourcesOf(node).map(rankOf)) + 1)
    }
    return ranks.get(node) as number
  }
  const points: Point[] = []
  const meanSourceY = (node: number): number =>
    sourcesOf(node).reduce((sum, from, _, all) => sum + (points[from]?.y ?? 0) / all.length, 0)
  const columns = Map.groupBy(Array.from({ length: count }).keys(), rankOf)
  for (const [rank, nodes] of [...columns].toSorted(([a], [b]) => a - b)) {
    // Placing a node level with its sources avoids most crossings.
    for (const [row, node] of nodes.toSorted((a, b) => meanSourceY(a) - meanSourceY(b)).entries())
      points[node] = { x: rank * (nodeSize.width + 80), y: (row - nodes.length / 2) * (nodeSize.height + 32) }
  }
  return points
}

function circle(count: number): Point[] {
  const radius = Math.max(150, count * 22)
  return Array.from({ length: count }, (_, index) => {
    const angle = (2 * Math.PI * index) / count
    return { x: 1.7 * radius * Math.sin(angle), y: -radius * Math.cos(angle) }
  })
}

/** Fruchterman–Reingold, with fewer rounds for large graphs because a round is quadratic. */
function force(count: number, pairs: readonly Pair[]): Point[] {
  const spacing = 100
  const bodies = Array.from({ length: count }, (_, index) => {
    const radius = spacing * Math.sqrt(index)
    return { x: radius * Math.cos(index * 2.4), y: radius * Math.sin(index * 2.4), dx: 0, dy: 0 }
  })
  type Body = (typeof bodies)[number]
  const push = (body: Body, from: Point, strength: number): void => {
    body.dx += (body.x - from.x) * strength
    body.dy += (body.y - from.y) * strength
  }
  const rounds = Math.min(200, Math.floor(2e7 / count ** 2))
  for (let round = rounds; round > 0; round--) {
    for (const body of bodies) {
      // Gravity keeps unconnected parts together.
      body.dx = -body.x
      body.dy = -body.y
      for (const other of bodies)
        push(body, other, spacing ** 2 / (1 + (body.x - other.x) ** 2 + (body.y - other.y) ** 2))
    }
    for (const pair of pairs) {
      const [a, b] = pair.map((index) => bodies[index]) as [Body, Body]
      const pull = Math.hypot(a.x - b.x, a.y - b.y) / spacing / 2
      push(a, b, -pull)
      push(b, a, -pull)
    }
    for (const body of bodies) {
      const step = Math.min(1, (spacing * round) / rounds / Math.hypot(body.dx, body.dy))
      body.x += body.dx * step
      body.y += body.dy * step
    }
  }
  return bodies.map(({ x, y }) => ({ x: x * 2.4, y: y * 1.2 }))
}
