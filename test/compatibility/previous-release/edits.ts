// The edits that programs of the previous release need today. Each must follow a row of the changelog.

export interface Edit {
  /** The first cell of a row of the newest table "What you must do" in CHANGELOG.md. */
  readonly row: string
  /** A file of the previous release, in which `find` occurs. */
  readonly file: string
  readonly find: string
  readonly replace: string
}

/** These apps show and share by login name. */
const withNamesAsIds = ['node/cli/assets/web', 'examples/tickets', 'examples/arena']

export const edits: readonly Edit[] = withNamesAsIds.map((folder) => ({
  row: 'Start a service without any data, and use `caller.id` as a login name',
  file: `${folder}/troupe.yaml`,
  find: '    registration:',
  replace: '    ids: names\n    registration:',
}))
