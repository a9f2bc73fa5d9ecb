// Components that other apps' pages may use.
export { Dag } from './dag.tsx'
export { ErDiagram } from './er-diagram.tsx'
export { RowsTable } from './rows-table.tsx'
export { useFiles, useUpload } from './files.tsx'
export { ExploreField, RevisionCard, SourcePicker, startRequest } from './request-form.tsx'
export { useSourceChoices } from './source-choices.tsx'
export { call, useCommand } from './commands.ts'
export { forPage } from './hints.ts'
