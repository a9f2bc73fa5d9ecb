// Declares the academy app.
import { defineApp } from 'troupe'
import { metric } from '../shared/metric.ts'
import { avatar } from './avatar/actor.ts'
import { accountOperations, registerCommand } from './commands/account-commands.ts'
import { avatarOperations, watchCommand } from './commands/avatar-commands.ts'
import { classOperations } from './commands/class-commands.ts'
import { codeOperations } from './commands/code-commands.ts'
import { entityOperations } from './commands/entity-commands.ts'
import { lessonOperations } from './commands/lesson-commands.ts'
import { moderationOperations } from './commands/moderation-commands.ts'
import { nodeOperations } from './commands/node-commands.ts'
import { config } from './config.ts'
import { grader, graderPath } from './course/grader.ts'
import { store, storePath } from './store/store.ts'
import { confineLaptops } from './service/confinement.ts'
import { join } from 'node:path'
import { coordinatorActor, coordinatorsPath } from './service/coordinator-actor.ts'
import type { App, AppMetric } from 'troupe'
import type { Coordinator } from './service/coordinator.ts'

const operations = [
  ...avatarOperations,
  ...codeOperations,
  ...lessonOperations,
  ...classOperations,
  ...entityOperations,
  ...nodeOperations,
  ...accountOperations,
  ...moderationOperations,
]

export const app: App = defineApp({
  name: 'academy',
  sharesByName: true,
  summary: 'Teach programming with scripted avatars that travel between nodes.',
  requires: ['identity', 'ledger'],
  actors: [avatar],
  // The store stays in the main thread, where a learner's script cannot delay it.
  singletons: { [storePath]: { definition: store, place: 'main' }, [graderPath]: grader },
  perNode: {
    [coordinatorsPath]: {
      definition: coordinatorActor,
      place: 'main',
      restart: 'permanent',
      backoff: { minMs: 100, maxMs: 5_000 },
    },
  },
  config,
  roles: {
    player: { summary: 'plays and programs avatars' },
    developer: { summary: 'also builds the world and adds local nodes', includes: ['player'] },
    teacher: { summary: 'also runs classes and writes lessons', includes: ['developer'] },
  },
  filtersMessages: true,
  folders: ({ config: { entities }, dataDir }) => [
    {
      name: 'entities',
      path: entities ?? join(dataDir, 'entities'),
      // A folder that the user has chosen is usually under version control.
      ...(entities !== undefined && { isIncluded: false }),
      leftOut: "the files in the academy's entity folder; copy them yourself",
    },
  ],
  async start(context) {
    confineLaptops(context)
    const { Service } = await import('./service/service.ts')
    const service = new Service(
      context,
      operations.map(({ command, handler }) => [command.name, handler] as const),
    )
    await service.start()
    return service
  },
  stop: ({ state }) => state.stop(),
  pathOf: (name, { state }) => state.pathOf(name),
  move: (move, { state }) => state.move(move),
  commands: [registerCommand, watchCommand, ...operations.map(({ command }) => command)],
  metrics: ({ state }) => (state.coordinator === undefined ? [] : metrics(state.coordinator)),
  pages: [
    {
      id: 'academy',
      title: 'Academy',
      role: 'player',
      isHome: true,
      icon: 'M2 9l10-5 10 5-10 5zM6 11v6q6 4 12 0v-6',
    },
    {
      id: 'academy-join',
      title: 'Join the academy',
      role: 'public',
      icon: 'M14 4h6v16h-6M3 12h11M10 8l4 4-4 4',
      isListed: (roles) => !roles.has('player'),
    },
    { id: 'academy-classes', title: 'Classes', role: 'teacher', icon: 'M3 4h18v12H3zM8 20l4-4 4 4M7 9h6' },
    { id: 'academy-admin', title: 'Academy admin', role: 'admin', icon: 'M4 7h16M4 17h16M9 4v6M15 14v6' },
  ],
})

function metrics({ world, counters }: Coordinator): AppMetric[] {
  return [
    metric('academy_avatars', 'Avatars in the world.', world.avatars.all().length),
    metric('academy_world_bytes', 'Stored size of the world.', world.database.bytes),
    metric('academy_events_total', 'Events that avatars handled.', counters.events),
    metric('academy_script_errors_total', 'Script calls that failed or exceeded a limit.', counters.errors),
    metric(
      'academy_dropped_events_total',
      "Events dropped because an avatar's queue was full.",
      counters.dropped,
    ),
  ]
}
