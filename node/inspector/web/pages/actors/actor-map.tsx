// The nodes with their threads and supervision trees. Choosing an actor offers its actions.
import { useEffect, useRef, useState } from 'react'
import {
  ActorLink,
  Badge,
  Button,
  Card,
  ErrorNotice,
  Link,
  Row,
  useCommand,
  useSession,
} from '../../index.ts'
import { ActorActions } from './actor-actions.tsx'
import { useSightings } from './actor-changes.ts'
import { nodeState } from '../status.tsx'
import { useFeed } from '../../data/queries.ts'
import type { ReactNode } from 'react'
import type { ActorPlaces, MappedActor, MappedThread } from '../../../actor-places.ts'
import type { ClusterView } from '../../../cluster-monitor.ts'
import type { Info } from '../../../../commands/built-in/actors/inspect/info.ts'
import type { Sightings } from './actor-changes.ts'

/** A larger cluster has a tile for each node, and boxes only for the nodes that matter at the moment. */
const fullyDrawnNodes = 12

interface Box {
  readonly name: string
  readonly state: ReturnType<typeof nodeState>
}

interface Drawing {
  readonly sightings: Sightings
  readonly showsBuiltIn: boolean
  readonly chosen: string | undefined
  readonly choose: (path: string | undefined) => void
}

export function ActorMap(): ReactNode {
  const { nodes = [], lost = [] } = useFeed<ClusterView>('inspector cluster').data ?? {}
  const { data: places, error } = useFeed<ActorPlaces>('inspector places')
  const [chosen, choose] = useState<string>()
  const [showsBuiltIn, setShowsBuiltIn] = useState(false)
  const [opened, open] = useState<string>()
  const drawing = { sightings: useSightings(places), showsBuiltIn, chosen, choose }
  const boxes: Box[] = [
    ...nodes.map((node) => ({ name: node.name, state: nodeState(node) })),
    ...lost.map(({ name }) => ({ name, state: { text: 'lost', tone: 'bad' } as const })),
  ].toSorted((a, b) => a.name.localeCompare(b.name, 'en', { numeric: true }))
  const isLarge = boxes.length > fullyDrawnNodes
  const openName = opened ?? boxes[0]?.name
  const isNotable = ({ name, state }: Box): boolean =>
    state.tone !== 'good' ||
    (places?.[name] ?? []).some(({ actors }) =>
      actors.some(({ path }) => path === chosen || drawing.sightings.get(path)?.change !== undefined),
    )
  const drawn = isLarge
    ? [
        ...boxes.filter(({ name }) => name === openName),
        ...boxes.filter((box) => box.name !== openName && isNotable(box)),
      ]
    : boxes
  return (
    <Card
      title="Where the actors run"
      actions={
        <Button onClick={() => setShowsBuiltIn(!showsBuiltIn)}>
          {showsBuiltIn ? 'Hide' : 'Show'} built-in actors
        </Button>
      }
    >
      <ErrorNotice error={error} />
      {isLarge && <Tiles boxes={boxes} opened={openName} open={open} />}
      <div className="actor-map">
        {drawn.map(({ name, state }) => (
          <div
            key={name}
            role="group"
            aria-label={`Actors on ${name}`}
            className={`map-node tone-${state.tone}`}
          >
            <Row>
              <Link page="actors" params={{ node: name }}>
                <strong>{name}</strong>
              </Link>
              <Badge tone={state.tone}>{state.text}</Badge>
            </Row>
            {places?.[name]?.map((thread) => (
              <Thread key={thread.slot} thread={thread} drawing={drawing} />
            ))}
          </div>
        ))}
      </div>
      {chosen !== undefined && <Actions key={chosen} actor={chosen} close={() => choose(undefined)} />}
    </Card>
  )
}

function Tiles({
  boxes,
  opened,
  open,
}: {
  boxes: readonly Box[]
  opened: string | undefined
  open: (name: string) => void
}): ReactNode {
  return (
    <div role="group" aria-label="Choose a node" className="map-tiles">
      {boxes.map(({ name, state }) => (
        <button
          key={name}
          className={`tone-${state.tone}`}
          title={state.text}
          aria-pressed={name === opened}
          onClick={() => open(name)}
        >
          {name}
        </button>
      ))}
    </div>
  )
}

function Thread({
  thread: { slot, actors, more, entities },
  drawing,
}: {
  thread: MappedThread
  drawing: Drawing
}): ReactNode {
  const isShown = ([root]: readonly MappedActor[]): boolean =>
    drawing.showsBuiltIn || !root?.isBuiltIn || drawing.sightings.get(root.path)?.change !== undefined
  const trees = [...Map.groupBy(actors, ({ root }) => root)].filter(([, tree]) => isShown(tree))
  const others = more + actors.length - trees.flatMap(([, tree]) => tree).length
  return (
    <div className="map-thread">
      <small className="muted">
        {slot === 0 ? 'Main thread' : `Thread ${slot}`}
        {entities > 0 && ` · ${entities.toLocaleString('en')} ${entities === 1 ? 'entity' : 'entities'}`}
        {others > 0 && ` · ${others.toLocaleString('en')} not shown`}
      </small>
      {trees.map(([root, tree]) => (
        <div key={root} className="map-tree">
          {tree.map((actor) => (
            <Actor key={actor.path} actor={actor} drawing={drawing} />
          ))}
        </div>
      ))}
    </div>
  )
}

function Actor({
  actor: { path, root, depth, status },
  drawing: { sightings, chosen, choose },
}: {
  actor: MappedActor
  drawing: Drawing
}): ReactNode {
  const change = sightings.get(path)?.change
  const name = useRootName(path, change !== undefined || chosen === path)
  // A root's move stands for its tree.
  const note = depth === 0 || change?.tone === 'bad' ? change?.text : undefined
  return (
    <button
      className={change ? `changed tone-${change.tone}` : undefined}
      title={`${path}: ${status}`}
      aria-pressed={chosen === path}
      onClick={() => choose(chosen === path ? undefined : path)}
    >
      {depth === 0 ? name : path.slice(root.length + 1)} {note && <em>{note}</em>}
    </button>
  )
}

/** An avatar's path ends in a random ID. Its name costs a request, so the map asks only for those that it points out. */
function useRootName(path: string, isPointedOut: boolean): string {
  const isAsked = useSession().can('admin') && isPointedOut && path.startsWith('academy/avatars/')
  const { data } = useCommand<{ name: string }>('avatar show', isAsked ? { name: path } : null)
  return data === undefined ? path : `avatar ${data.name}`
}

/** Takes the focus, and returns it to the actor when closed. */
function Actions({ actor, close }: { actor: string; close: () => void }): ReactNode {
  const { data, error } = useCommand<Info>('info', { actor }, { refreshMs: 2_000 })
  const bar = useRef<HTMLDivElement>(null)
  useEffect(() => bar.current?.focus({ preventScroll: true }), [])
  const leave = (): void => {
    bar.current?.parentElement?.querySelector<HTMLElement>('.map-tree [aria-pressed=true]')?.focus()
    close()
  }
  return (
    <div ref={bar} role="group" aria-label={`Actions for ${actor}`} tabIndex={-1} className="map-actions">
      <Row>
        <ActorLink path={actor} />
        {data ? <ActorActions info={data} /> : <ErrorNotice error={error} />}
        <Button onClick={leave}>Deselect</Button>
      </Row>
    </div>
  )
}
