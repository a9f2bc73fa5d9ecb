// Console output for the commands that load, spawn, message and control actors.
import { table } from '../../framework/format/view.ts'
import { valueText } from '../../framework/format/value.ts'
import { exitText } from '../../framework/format/exit-text.ts'
import { tableLines } from '../../framework/format/columns.ts'
import { withNode } from '../../framework/format/actor-columns.ts'
import type { DefinitionRow, definitions as definitionsCommand } from '../definitions/definitions.ts'
import type { Column } from '../../framework/format/columns.ts'
import type { spawn as spawnCommand } from '../actors/spawn.ts'
import type { tell as tellCommand } from '../actors/tell.ts'
import type { ask as askCommand } from '../actors/ask.ts'
import type { stop as stopCommand } from '../actors/stop.ts'
import type { kill as killCommand } from '../actors/kill.ts'
import type { restart as restartCommand } from '../actors/restart.ts'
import type { suspend as suspendCommand } from '../actors/suspend.ts'
import type { resume as resumeCommand } from '../actors/resume.ts'
import type { watch as watchCommand } from '../actors/watch.ts'
import type { load as loadCommand } from '../definitions/load.ts'
import type { ViewOf } from '../../framework/define.ts'

export const spawn: ViewOf<typeof spawnCommand> = {
  print: ({ path, thread, node }, style) => {
    const where = `${node === undefined ? '' : `  node ${style.safe(node, 120)}`}${thread === undefined ? '' : `  thread ${thread}`}`
    return `${style.safe(path, 600)}${style.paint('faint', where)}`
  },
}

export const tell: ViewOf<typeof tellCommand> = { print: () => '' }

export const ask: ViewOf<typeof askCommand> = { print: ({ reply }, style) => valueText(reply, style) }

export const stop: ViewOf<typeof stopCommand> = { print: ({ exit }, style) => exitText(exit, style) }

export const kill: ViewOf<typeof killCommand> = {
  print: ({ status, restarts }, style) =>
    `${style.status(status)}${restarts === 0 ? '' : `, ${restarts} restart${restarts === 1 ? '' : 's'}`}`,
}

export const restart: ViewOf<typeof restartCommand> = {
  print: ({ status, restarts }, style) =>
    `${style.status(status)}${restarts === 0 ? '' : `, ${restarts} restart${restarts === 1 ? '' : 's'}`}`,
}

export const suspend: ViewOf<typeof suspendCommand> = {
  print: ({ status, waiting, isNew }, style) =>
    `${style.status(status)}${waiting === 0 ? '' : `, ${waiting} waiting`}${isNew ? '' : ', as before'}`,
}

export const resume: ViewOf<typeof resumeCommand> = {
  print: ({ status, waiting, isNew }, style) =>
    `${style.status(status)}${waiting === 0 ? '' : `, ${waiting} waiting`}${isNew ? '' : ', as before'}`,
}

export const watch: ViewOf<typeof watchCommand> = {
  print: ({ exit }, style) => exitText(exit, style),
}

export const load: ViewOf<typeof loadCommand> = {
  print: ({ definitions }, style) => style.safe(definitions.join(', '), 2_000),
}

const columns: readonly Column<DefinitionRow>[] = [
  { title: 'NAME', field: 'name', tint: 'strong' },
  { title: 'VERSION', field: 'version', align: 'right' },
  { title: 'MESSAGES', field: 'messages', text: ({ messages }) => messages.join(' ') },
  { title: 'FILE', field: 'source', text: ({ source }) => decodeURI(source.replace(/^file:\/\//, '')) },
]

export const definitions: ViewOf<typeof definitionsCommand> = {
  table: table((data) => data.definitions, columns),
  print: (data, style) =>
    data.definitions.length === 0
      ? style.paint('faint', 'No definitions. Load a file with "load FILE".')
      : tableLines(data.definitions, withNode(columns, data.definitions), style).join('\n'),
}
