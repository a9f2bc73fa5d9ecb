// Commands that change the graph.
import { randomUUID } from 'node:crypto'
import { Fault, defineCommand, param } from 'troupe'
import { jsonCheckedLater } from '../../shared/checked-later.ts'
import { keepLinks } from '../files/keep-links.ts'
import { checkLinkable } from '../files/names.ts'
import { renameNode } from '../files/rename.ts'
import { redirectText } from '../markup.ts'
import { parseOperations } from '../store/operations.ts'
import { anyCount, deviceOf, editor, nodeId } from './command-parts.ts'
import { dailyNoteId } from './navigation.ts'
import type { AppCommand, AppCommandContext } from 'troupe'
import type { Operation, Properties } from '../model.ts'
import type { UpdateResult } from '../store/graph.ts'

const properties = param.option(jsonCheckedLater<Properties>('properties by name; null removes one'))
const fields = {
  type: param.option(param.text('the type; default note')),
  title: param.option({ ...param.text('the title'), mayBeEmpty: true }),
  text: param.option({ ...param.text('the Markdown text'), mayBeEmpty: true }),
  tags: param.option(jsonCheckedLater<string[]>('a list that replaces the tags')),
  properties,
}
const ends = { from: nodeId, type: param.text('the type of the edge'), to: nodeId }
const versionParameter = param.count('a version from "graph history"', anyCount)
const writes = {
  ...editor,
  render: ({ version, changed, conflicted = [], redirected = [] }: UpdateResult) =>
    [
      changed.length === 0
        ? 'Nothing changed.'
        : `Version ${version} changed ${changed.length > 3 ? `${changed.length} nodes` : changed.join(', ')}.`,
      ...conflicted.map((id) => `${id} has a conflict. See "graph conflicts".`),
      ...redirected.map((link) => `In ${link.from}, ${redirectText(link)}.`),
    ].join('\n'),
}

function update(context: AppCommandContext, operations: readonly Operation[]): UpdateResult {
  return deviceOf(context).graph.update(operations, context.caller.id)
}

function updateKeepingLinks(context: AppCommandContext, operation: Operation): UpdateResult {
  const { graph } = deviceOf(context)
  return graph.transact((transaction) => {
    for (const checked of parseOperations([operation])) transaction.apply(checked)
    keepLinks(graph, transaction)
  }, context.caller.id)
}

export const writeCommands: readonly AppCommand[] = [
  defineCommand({
    name: 'graph create',
    summary: 'Create a node, unless its ID is taken.',
    ...writes,
    http: { method: 'POST', path: '/nodes', status: 201 },
    parameters: { id: param.optional(nodeId), ...fields },
    run({ id = randomUUID(), ...node }, context) {
      if ((node.type ?? 'note') === 'note') checkLinkable(deviceOf(context).graph.index, id)
      return { id, ...updateKeepingLinks(context, { op: 'put', id, ...node, ifVersion: 0 }) }
    },
  }),
  defineCommand({
    name: 'graph daily',
    summary: 'Find or create the note of a day.',
    ...editor,
    parameters: { date: param.optional(param.text('YYYY-MM-DD; default today')) },
    run({ date = new Date().toLocaleDateString('sv-SE') }, context) {
      if (new Date(date).toJSON()?.slice(0, 10) !== date)
        throw new Fault('argument-invalid', `"${date}" is not a date`, { hint: 'Write it as YYYY-MM-DD.' })
      const id = dailyNoteId(deviceOf(context).graph, date)
      return { id, ...updateKeepingLinks(context, { op: 'put', id }) }
    },
    render: ({ id }) => id,
  }),
  defineCommand({
    name: 'graph put',
    summary: 'Create a node or change some of its fields.',
    ...writes,
    http: { method: 'PUT', path: '/nodes/:id' },
    parameters: {
      id: nodeId,
      ...fields,
      base: param.option(param.count('the version that the text was edited from', anyCount)),
      ifVersion: param.option(param.count('fail unless the node has this version', anyCount)),
    },
    run: (node, context) => update(context, [{ op: 'put', ...node }]),
  }),
  defineCommand({
    name: 'graph delete',
    summary: 'Delete a node. Its history remains.',
    ...writes,
    http: { method: 'DELETE', path: '/nodes/:id' },
    parameters: { id: nodeId },
    run: ({ id }, context) => updateKeepingLinks(context, { op: 'delete', id }),
  }),
  defineCommand({
    name: 'graph rename',
    summary: 'Give a node and its file a new name, and update the links to it.',
    ...writes,
    http: { method: 'POST', path: '/nodes/:id/rename' },
    parameters: { id: nodeId, to: param.text('the new ID, or a folder that ends with /') },
    run: ({ id, to }, context) => renameNode(deviceOf(context).graph, id, to, context.caller.id),
  }),
  defineCommand({
    name: 'graph link',
    summary: 'Create or replace an edge.',
    ...writes,
    http: { method: 'POST', path: '/edges', status: 201 },
    parameters: { ...ends, properties },
    run: (edge, context) => update(context, [{ op: 'link', ...edge }]),
  }),
  defineCommand({
    name: 'graph unlink',
    summary: 'Delete an edge.',
    ...writes,
    http: { method: 'DELETE', path: '/edges' },
    parameters: ends,
    run: (edge, context) => update(context, [{ op: 'unlink', ...edge }]),
  }),
  defineCommand({
    name: 'graph update',
    summary: 'Apply several operations atomically.',
    ...writes,
    http: { method: 'POST', path: '/graph/updates' },
    parameters: {
      operations: jsonCheckedLater<Operation[]>('a list of put, delete, link and unlink operations'),
    },
    run: ({ operations }, context) => update(context, operations),
  }),
  defineCommand({
    name: 'graph restore',
    summary: 'Bring back an earlier version of a node.',
    ...writes,
    http: { method: 'POST', path: '/nodes/:id/restore' },
    parameters: { id: nodeId, version: versionParameter },
    run: ({ id, version }, context) => deviceOf(context).graph.restore(id, version, context.caller.id),
  }),
  defineCommand({
    name: 'graph resolve',
    summary: 'Resolve a conflict by keeping one of its versions.',
    ...writes,
    http: { method: 'POST', path: '/nodes/:id/resolve' },
    parameters: {
      id: nodeId,
      keep: param.count('the number of the version in "graph conflicts"', anyCount),
      conflict: param.optionOr(param.count('the number of the conflict', anyCount), 1),
      ifVersion: param.option(param.count('fail unless the node has this version', anyCount)),
    },
    run: ({ id, ...choice }, context) => deviceOf(context).graph.resolve(id, choice, context.caller.id),
  }),
  defineCommand({
    name: 'graph undo',
    summary: 'Revert one version and keep later edits.',
    ...writes,
    parameters: { version: versionParameter },
    run: ({ version }, context) => deviceOf(context).graph.undo(version, `undo:${context.caller.id}`),
  }),
]
