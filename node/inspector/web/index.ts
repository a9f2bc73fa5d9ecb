// `troupe/inspector`: the hooks and components that inspector pages are built from.
export { call, client } from './data/connection.ts'
export {
  formatBytes,
  formatDuration,
  formatNumber,
  formatPercent,
  formatTime,
  plainText,
} from './data/format.ts'
export { download, fileInput, parseJson } from './data/io.ts'
export { t, translateMessage } from './data/language.ts'
export { mapResult, useCommand, useStream, useTopic } from './data/queries.ts'
export { href, navigate, useUrlState } from './data/router.ts'
export { signIn, signOut, useSession } from './data/session.ts'
export { Button } from './components/button.tsx'
export { Dialog } from './components/dialog.tsx'
export { ActorLink, Badge, Code, Facts, Link, Meter, Stat, Stats } from './components/display.tsx'
export { Field, Form, PasswordField } from './components/form.tsx'
export { JsonView } from './components/json-view.tsx'
export { Card, Grid, Page, Row, Stack } from './components/layout.tsx'
export { Empty, ErrorNotice, Loaded, Loading, Notice, Warnings } from './components/states.tsx'
export { Table, TableCard } from './components/table.tsx'
export { Tabs } from './components/tabs.tsx'
export { toast } from './components/toasts.tsx'
export { UserName } from './components/user-name.tsx'
export { Chart, Editor, Graph, Terminal } from './widgets/lazy.tsx'
export type { Column } from './components/table.tsx'
export type { Tone } from './components/display.tsx'
export type { Query, StreamState } from './data/queries.ts'
export type { GraphEdge, GraphNode } from './widgets/graph.tsx'
export type { LineContext } from './widgets/line-editor.ts'
