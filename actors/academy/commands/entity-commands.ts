// Commands for locations, NPCs and items, and for the common library.
import { param } from 'troupe'
import { checkedEntity } from '../service/content-checks.ts'
import { messagesOf } from '../service/entity-files.ts'
import { checkText, clean, fail, quote } from '../text.ts'
import { danglingReferences, entityId, findEntity, putEntity, removeEntity } from '../world/entities.ts'
import { entityTypes } from '../world/records.ts'
import { checkNotMuted, checkStorage } from '../world/users.ts'
import { checkOwner } from '../world/world.ts'
import { recordModeration } from './moderation-commands.ts'
import { operation } from './operation.ts'
import type { EntitySpec, Publication } from '../world/records.ts'
import type { World } from '../world/world.ts'
import type { Operation } from './operation.ts'

const entityName = param.text('entity ID, such as plaza or OWNER/NAME')
const publicationName = param.text('entity ID, optionally followed by @VERSION')

type Published = Publication & { spec: EntitySpec }

/** The matching versions, newest first. */
function findPublished(world: World, id: string): [Published, ...Published[]] {
  const rows = [world.library.get(id), ...world.library.group(`entity ${id}`)]
  const [latest, ...older] = rows
    .filter((row): row is Published => row?.spec !== undefined)
    .toSorted((a, b) => b.version - a.version)
  if (latest === undefined)
    fail('publication-unknown', `The library has no ${quote(id)}`, 'See "academy library list".')
  return [latest, ...older]
}

export const entityOperations: readonly Operation[] = [
  operation({
    name: 'academy entity list',
    summary: 'List the locations, NPCs and items.',
    role: 'player',
    route: 'GET /entities',
    run: (_, { world }) =>
      world.entities.all().map(({ id, type, owner, spec }) => ({ id, type, owner, name: spec.name })),
  }),
  operation({
    name: 'academy entity show',
    summary: "Print an entity's JSON.",
    role: 'developer',
    isBuilding: true,
    route: 'GET /entities/:id',
    parameters: { id: entityName },
    run: ({ id }, { world, user }) => findEntity(world, user.id, id).spec,
    render: (spec) => JSON.stringify(spec, undefined, 2),
  }),
  operation({
    name: 'academy entity put',
    summary: 'Create or replace one of your entities.',
    role: 'developer',
    isBuilding: true,
    route: 'POST /entities',
    parameters: {
      type: param.choice('entity type', entityTypes),
      name: param.text('its name in IDs'),
      file: param.content('JSON file'),
      shared: param.flag('put it in the shared world; administrators only'),
      new: param.flag('refuse a name that is taken'),
    },
    async run({ type, name, file, shared, new: isNew }, { coordinator, world, user, transact }) {
      const owner = shared ? '' : user.id
      checkOwner(user, owner, 'The shared world')
      const id = entityId(owner, name)
      const label = file.name.includes('.') ? file.name : id
      const spec = await checkedEntity(coordinator.node, type, file.bytes, label)
      return transact(() => {
        checkNotMuted(world, user.id)
        if (isNew && world.entities.get(id) !== undefined)
          fail('entity-exists', `${id} already exists`, 'Use another name.')
        const entity = putEntity(world, { id, owner, type, spec, source: 'api' }, label)
        return { id, warnings: danglingReferences(world, entity) }
      })
    },
  }),
  operation({
    name: 'academy entity remove',
    summary: 'Remove an entity, or reset one of the starter world.',
    role: 'developer',
    isBuilding: true,
    route: 'DELETE /entities/:id',
    parameters: { id: entityName },
    run: ({ id }, { world, user, transact }) =>
      transact(() => {
        const entity = findEntity(world, user.id, id)
        checkOwner(user, entity.owner, entity.id)
        removeEntity(world, entity)
        return { removed: entity.id }
      }),
  }),
  operation({
    name: 'academy entity problems',
    summary: 'List rejected entity and lesson files, failed scripts and references to unknown locations.',
    role: 'developer',
    isBuilding: true,
    route: 'GET /problems',
    run(_, { coordinator, world, user }) {
      const isVisible = ({ owner }: { owner: string }) => user.isAdmin || owner === user.id
      const problems = world.files
        .all()
        .filter((file) => isVisible(file) || file.path.startsWith('lessons/'))
        .flatMap(messagesOf)
      for (const entity of world.entities.all().filter(isVisible)) {
        const file = clean(world.files.get(entity.source)?.path ?? entity.id)
        const error = coordinator.scripts.errorOf(entity)
        if (error !== undefined) problems.push(`${file}: ${error}`)
        problems.push(...danglingReferences(world, entity).map((problem) => `${file}: ${problem}`))
      }
      return problems
    },
    render: (problems) => problems.join('\n') || 'No problems.',
    exitCode: (problems) => problems.length,
  }),
  operation({
    name: 'academy library list',
    summary: 'List the published versions.',
    role: 'player',
    route: 'GET /library',
    run: (_, { world }) =>
      world.library
        .all()
        .flatMap(({ id, type, owner, spec }) =>
          spec === undefined ? [] : [{ id, type, owner, name: spec.name, description: spec.description }],
        ),
  }),
  operation({
    name: 'academy library publish',
    summary: 'Publish one of your entities as a new version.',
    role: 'developer',
    route: 'POST /library',
    parameters: { id: entityName },
    run: (input, { world, user, transact }) =>
      transact(() => {
        const { id: entity, owner, type, spec } = findEntity(world, user.id, input.id)
        checkOwner(user, owner, entity)
        checkNotMuted(world, user.id)
        const version = world.library.count(`entity ${entity}`) + 1
        const { id } = world.library.put({
          id: `${entity}@${version}`,
          entity,
          version,
          owner,
          type,
          spec,
          atMs: world.clock.wall(),
        })
        checkStorage(world, owner)
        return { id, version }
      }),
  }),
  operation({
    name: 'academy library copy',
    summary: 'Copy a published entity into your own.',
    role: 'developer',
    isBuilding: true,
    route: 'POST /library/:id/copies',
    parameters: {
      id: publicationName,
      name: param.option(param.text('name of the copy')),
      location: param.optionOr(param.text('where to put an NPC or item'), 'workshop'),
    },
    run: (input, { world, user, transact }) =>
      transact(() => {
        const [source] = findPublished(world, input.id)
        const id = entityId(user.id, input.name ?? source.entity.replace(/^.*\//, ''))
        if (world.entities.get(id) !== undefined)
          fail('entity-exists', `You already have ${id}`, 'Give the copy another name.')
        // The copy is not tied to its author's node or location.
        const { node: _, ...unbound } = source.spec
        const spec =
          source.type === 'location' ? unbound : { ...unbound, location: checkText(input.location) }
        const entity = putEntity(world, { id, owner: user.id, type: source.type, spec, source: 'api' })
        return { id, from: source.id, warnings: danglingReferences(world, entity) }
      }),
  }),
  operation({
    name: 'academy library unpublish',
    summary: 'Remove one or all versions from the library. Copies stay.',
    role: 'developer',
    route: 'DELETE /library/:id',
    parameters: { id: publicationName, reason: param.optionOr(param.text('why'), 'no reason given') },
    async run({ id, reason }, context) {
      const { world, user, transact } = context
      const data = { reason: checkText(reason) }
      const unpublished = await transact(() => {
        const rows = findPublished(world, id)
        checkOwner(user, rows[0].owner, id)
        for (const row of rows) world.library.update(row.id, { spec: undefined })
        return rows.map((row) => row.id)
      })
      return { unpublished, ...(await recordModeration(context, 'unpublish', id, data)) }
    },
  }),
]
