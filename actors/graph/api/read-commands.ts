// Commands that read the graph.
import { once } from 'node:events'
import { defineCommand, param } from 'troupe'
import { jsonCheckedLater } from '../../shared/checked-later.ts'
import { anyCount, deviceOf, nodeId, paging, reader } from './command-parts.ts'
import { folderEntries, linkTargets, mentionsOf } from './navigation.ts'
import { edgesShown, neighbourhood, noteView } from './note-view.ts'
import { versionAt } from './version-at.ts'
import type { AppCommand } from 'troupe'
import type { Query } from '../query/query.ts'

const ofType = param.option(param.text('only this type'))
const atVersion = param.option({
  ...param.text('an earlier version, a date, or a time such as 2026-03-01T14:30Z'),
  mayBeNumber: true,
})

export const readCommands: readonly AppCommand[] = [
  defineCommand({
    name: 'graph search',
    summary: 'Find notes by their words or their meaning.',
    ...reader,
    http: { method: 'GET', path: '/graph/search' },
    parameters: {
      words: param.words('words, "quoted phrases", -word, OR, tag:NAME and path:PART'),
      type: ofType,
      mode: param.option(param.choice('vector needs graph.embedder', ['hybrid', 'text', 'vector'])),
      prefix: param.flag('treat the last word as a prefix'),
      wordForms: param.flag('has no effect: every search finds other forms of Russian words'),
      ...paging,
    },
    run: ({ words, type, wordForms: _wordForms, ...options }, context) =>
      deviceOf(context).graph.search(words, {
        ...options,
        scope: type,
        signal: context.signal,
      }),
    render: (hits) =>
      hits.map(({ id, snippet, title }) => `${id}\n  ${snippet || title}`).join('\n') || 'No notes match.',
  }),
  defineCommand({
    name: 'graph list',
    summary: 'List nodes, the most recently changed first.',
    ...reader,
    http: { method: 'GET', path: '/nodes' },
    parameters: { type: ofType, tag: param.option(param.text('only nodes with this tag')), ...paging },
    run: (filter, context) => deviceOf(context).queries.list(filter, { signal: context.signal }),
  }),
  defineCommand({
    name: 'graph deleted',
    summary: 'List deleted nodes, each with the version for "graph restore".',
    ...reader,
    http: { method: 'GET', path: '/graph/deleted' },
    parameters: paging,
    run: (page, context) => deviceOf(context).graph.index.deleted(page),
    render: (nodes) =>
      nodes
        .map(({ id, version, deletedAtMs }) => `${new Date(deletedAtMs).toISOString()}  ${id}  ${version}`)
        .join('\n') || 'No deleted nodes.',
  }),
  defineCommand({
    name: 'graph get',
    summary: 'Show a node with its current edges and backlinks.',
    ...reader,
    http: { method: 'GET', path: '/nodes/:id' },
    parameters: { id: nodeId, at: atVersion },
    run({ id, at }, context) {
      const { graph } = deviceOf(context)
      return noteView(graph, id, at === undefined ? undefined : versionAt(graph, id, at))
    },
    render(node) {
      const lists = {
        'unresolved conflicts': [...new Set(node.conflicts.map(({ field }) => field))],
        tags: [...new Set([...node.tags, ...node.inlineTags])],
        properties: Object.entries(node.properties).map(
          ([name, value]) => `${name}=${JSON.stringify(value)}`,
        ),
        attachments: Object.keys(node.attachments),
        links: node.edges.map(({ to }) => to),
        backlinks: node.backlinks.map(({ from }) => from),
      }
      const facts = Object.entries(lists).flatMap(([name, items]) =>
        items.length > 0 ? `${name}: ${items.join(', ')}` : [],
      )
      if (Math.max(node.edges.length, node.backlinks.length) >= edgesShown)
        facts.push(`At most ${edgesShown} links and backlinks are shown; "graph edges" lists all.`)
      return [`${node.title} (${node.type}, version ${node.version})`, ...facts, '', node.text]
        .join('\n')
        .trimEnd()
    },
  }),
  defineCommand({
    name: 'graph conflicts',
    summary: 'List the unresolved conflicts and their versions.',
    ...reader,
    http: { method: 'GET', path: '/graph/conflicts' },
    parameters: { id: param.optional(nodeId), ...paging },
    run: (filter, context) => deviceOf(context).graph.conflicts(filter),
    render: (nodes) =>
      nodes
        .flatMap(({ id, conflicts }) =>
          conflicts.flatMap(({ field, versions }, index) => [
            `${id}: conflict ${index + 1}, in ${field}`,
            ...versions.map((version, position) => `  ${position + 1}: ${JSON.stringify(version)}`),
          ]),
        )
        .join('\n') || 'No conflicts.',
  }),
  defineCommand({
    name: 'graph edges',
    summary: 'List edges.',
    ...reader,
    http: { method: 'GET', path: '/edges' },
    parameters: { from: param.option(nodeId), to: param.option(nodeId), type: ofType, ...paging },
    run: (filter, context) => deviceOf(context).queries.edges(filter, { signal: context.signal }),
  }),
  defineCommand({
    name: 'graph neighbours',
    summary: 'List the nodes around a node, and the edges between them.',
    ...reader,
    isHidden: true,
    parameters: { id: param.optional(nodeId), limit: paging.limit },
    run: ({ id, limit }, context) => neighbourhood(deviceOf(context).graph, id, limit),
  }),
  defineCommand({
    name: 'graph tree',
    summary: 'List the folders and nodes directly inside a folder.',
    ...reader,
    isHidden: true,
    parameters: { folder: { ...param.text('empty, or a path that ends with a slash'), mayBeEmpty: true } },
    run: ({ folder }, context) => folderEntries(deviceOf(context).graph, folder),
  }),
  defineCommand({
    name: 'graph link-targets',
    summary: 'Complete a link in a note.',
    ...reader,
    isHidden: true,
    parameters: { id: nodeId, typed: { ...param.text('a part of a name'), mayBeEmpty: true } },
    run: ({ id, typed }, context) => linkTargets(deviceOf(context).graph, id, typed),
  }),
  defineCommand({
    name: 'graph mentions',
    summary: 'List the notes that link to a node or a name, with their lines.',
    ...reader,
    isHidden: true,
    parameters: { id: nodeId },
    run: ({ id }, context) => mentionsOf(deviceOf(context).graph, id),
  }),
  defineCommand({
    name: 'graph query',
    summary: 'Match a pattern of nodes and edges.',
    ...reader,
    http: { method: 'POST', path: '/query' },
    parameters: {
      query: jsonCheckedLater<Query>(
        'match, and optionally where, select, order, distinct, limit and offset',
      ),
    },
    run: ({ query }, context) => deviceOf(context).queries.query(query, { signal: context.signal }),
    render: ({ rows, next, warning }) =>
      [
        ...(rows.length > 0 ? rows.map((row) => JSON.stringify(row)) : ['No rows.']),
        ...(next === null ? [] : [`More rows follow at offset ${next}.`]),
        ...(warning === undefined ? [] : [warning]),
      ].join('\n'),
  }),
  defineCommand({
    name: 'graph graphql',
    summary: 'Run a GraphQL request.',
    ...reader,
    http: { method: 'POST', path: '/graphql' },
    parameters: {
      query: param.text('the GraphQL document'),
      variables: param.option(jsonCheckedLater<Record<string, unknown>>('its variables')),
      operationName: param.option(param.text('the operation to run')),
      extensions: param.option(jsonCheckedLater('ignored; some clients send it')),
    },
    async run(request, context) {
      const { runGraphql } = await import('./graphql.ts')
      const { app, caller, signal } = context
      return runGraphql(deviceOf(context), { ...request, signal }, (operations) =>
        app.call('graph update', { operations }, { caller }),
      )
    },
    render: (result) => JSON.stringify(result, undefined, 2),
    exitCode: ({ errors = [] }) => errors.length,
  }),
  defineCommand({
    name: 'graph history',
    summary: 'List the versions of a node and who made them.',
    ...reader,
    http: { method: 'GET', path: '/nodes/:id/history' },
    parameters: { id: nodeId, ...paging },
    run({ id, ...page }, context) {
      const { graph, roster } = deviceOf(context)
      const { devices } = roster.state
      return graph
        .history(id, page)
        .map((revision) => Object.assign(revision, { deviceName: devices[revision.device]?.name }))
    },
    render: (revisions) =>
      revisions
        .map(
          ({ version, atMs, author, deviceName }) =>
            `${version}  ${new Date(atMs).toISOString()}  ${author} on ${deviceName}`,
        )
        .join('\n'),
  }),
  defineCommand({
    name: 'graph diff',
    summary: 'Compare two versions of a node.',
    ...reader,
    http: { method: 'GET', path: '/nodes/:id/diff' },
    parameters: {
      id: nodeId,
      from: param.count('the older version', anyCount),
      to: param.optional(param.count('the newer version; default the newest', anyCount)),
    },
    run: ({ id, from, to }, context) => deviceOf(context).graph.diff(id, from, to),
    render: (changes) =>
      changes
        .map(
          ({ field, before, after }) => `${field}\n- ${JSON.stringify(before)}\n+ ${JSON.stringify(after)}`,
        )
        .join('\n') || 'No differences.',
  }),
  defineCommand({
    name: 'graph changes',
    summary: 'Follow changes from this device and from others.',
    ...reader,
    parameters: {
      after: param.option(param.count('resume after this version; default the newest', anyCount)),
    },
    async *run({ after }, context) {
      const { graph, signal: closed } = deviceOf(context)
      const signal = AbortSignal.any([context.signal, closed])
      for (let version = after ?? graph.version; !signal.aborted;) {
        if (version < graph.version) yield graph.index.change(++version)
        // An abort ends the loop.
        else await once(graph, 'changed', { signal }).catch(() => {})
      }
    },
  }),
]
