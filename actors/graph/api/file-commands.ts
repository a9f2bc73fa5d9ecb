// Commands for import, export and attachments. Paths on the node need the admin role.
import { basename } from 'node:path'
import { defineCommand, param } from 'troupe'
import { freeFileName } from '../files/names.ts'
import { noPassphraseWarning } from '../keys/warnings.ts'
import { fileBeside } from '../store/shared-files.ts'
import { deviceOf, editor, nodeId, serviceOf } from './command-parts.ts'
import type { AppCommand } from 'troupe'
import type { ImportOptions } from '../files/import.ts'

export const fileCommands: readonly AppCommand[] = [
  defineCommand({
    name: 'graph import',
    summary: 'Import a Markdown folder, or a Markdown, CSV or JSON file.',
    role: 'admin',
    parameters: {
      path: param.file('the folder or file'),
      encoding: param.option(
        param.text('of files without a byte order mark, such as windows-1251; default UTF-8'),
      ),
      edgesAsNodes: param.flag('keep rows that connect the same nodes, as a node for each row'),
      type: param.option(param.text("of the rows that have none; {file} stands for the file's name")),
      columns: param.option(param.json('types of CSV columns, such as {"zip":"text","price":"number"}')),
      totals: param.option(
        param.choice('whether the last row of a CSV table is a total; default detected', ['last', 'none']),
      ),
      headerLine: param.option(param.number("the line of a CSV table's header; default detected")),
    },
    run: async ({ path, columns, ...options }, context) => ({
      ...(await deviceOf(context).import(path, context.caller.id, {
        ...options,
        columns: columns as ImportOptions['columns'],
        progress: context.progress,
        signal: context.signal,
      })),
      hasPassphrase: serviceOf(context).keyring.hasPassphrase,
    }),
    render({ added, updated, unchanged, edges, problems, notes, hasPassphrase }) {
      const total = `${added} added, ${updated} updated, ${unchanged} unchanged${edges > 0 ? `; edges: ${edges}` : ''}`
      return [
        ...problems.map(({ file, problem }) => `Skipped ${file}: ${problem}`),
        ...notes.map(({ file, note }) => `In ${file}, ${note}`),
        total,
        ...(added > 0 && !hasPassphrase ? [noPassphraseWarning] : []),
      ].join('\n')
    },
    exitCode: ({ problems }) => problems.length,
  }),
  defineCommand({
    name: 'graph export',
    summary: 'Export the graph, unencrypted, as Markdown, CSV or JSON.',
    role: 'admin',
    parameters: { path: param.file('an empty folder, or a new .csv or .json file') },
    run: ({ path }, context) => deviceOf(context).export(path),
    render: ({ nodes, missing }) =>
      [...missing.map((name) => `Missing attachment of ${name}`), `${nodes} exported`].join('\n'),
    exitCode: ({ missing }) => missing.length,
  }),
  defineCommand({
    name: 'graph attach',
    summary: 'Attach a file to a node.',
    ...editor,
    http: { method: 'POST', path: '/nodes/:id/attachments', status: 201 },
    parameters: {
      id: nodeId,
      file: param.content('the file'),
      linked: param.flag('a text will link to the file, so store it as a node beside this one'),
    },
    run({ id, file, linked }, context) {
      const { graph } = deviceOf(context)
      graph.get(id)
      const stored = graph.storeFile(file.bytes, context.caller.id)
      const wanted = basename(file.name || 'attachment')
      const name = linked ? freeFileName(graph.index, wanted.replaceAll(/[[\]#|]/g, '-')) : wanted
      const put = linked
        ? fileBeside(id, name, stored)
        : ({ op: 'put', id, attachments: { [name]: stored } } as const)
      const { version } = graph.update([put], context.caller.id)
      return { name, ...stored, version }
    },
  }),
]
