// The pages that a session may see, and how each is loaded.
import * as React from 'react'
import { iconPaths } from './icon.tsx'
import type { Session } from '../data/session.ts'

export interface PageEntry {
  readonly id: string
  readonly title: string
  readonly role: string
  /** Path data. Default: the title's first letter. */
  readonly icon?: string | undefined
  /** A page without a group is not in the navigation. */
  readonly group?: string | undefined
  /** The key that follows `g`. */
  readonly shortcut?: string
  readonly isHome?: boolean
  /** It comes from a user's app instead of the build. */
  readonly hasModule?: boolean
}

const builtIn: readonly PageEntry[] = [
  {
    id: 'overview',
    title: 'Overview',
    role: 'view',
    icon: iconPaths.overview,
    group: 'Monitor',
    shortcut: 'o',
  },
  { id: 'cluster', title: 'Cluster', role: 'view', icon: iconPaths.cluster, group: 'Monitor', shortcut: 'c' },
  { id: 'latency', title: 'Latency', role: 'view', icon: iconPaths.latency, group: 'Monitor', shortcut: 'l' },
  { id: 'logs', title: 'Logs', role: 'view', icon: iconPaths.journal, group: 'Monitor' },
  { id: 'query', title: 'Entities', role: 'view', icon: iconPaths.query, group: 'Monitor', shortcut: 'q' },
  { id: 'sql', title: 'SQL', role: 'operate', icon: iconPaths.query, group: 'Monitor' },
  { id: 'actors', title: 'Actors', role: 'view', icon: iconPaths.actors, group: 'Monitor', shortcut: 'a' },
  { id: 'actor', title: 'Actor', role: 'view', icon: iconPaths.actors },
  {
    id: 'timeline',
    title: 'Timeline',
    role: 'view',
    icon: iconPaths.timeline,
    group: 'Monitor',
    shortcut: 't',
  },
  { id: 'runs', title: 'Runs', role: 'view', icon: iconPaths.runs, group: 'Operate', shortcut: 'w' },
  { id: 'run', title: 'Run', role: 'view', icon: iconPaths.runs },
  { id: 'schedules', title: 'Schedules', role: 'view', icon: iconPaths.schedules, group: 'Operate' },
  { id: 'trace', title: 'Trace', role: 'trace', icon: iconPaths.trace, group: 'Operate', shortcut: 'r' },
  { id: 'journal', title: 'Journal', role: 'view', icon: iconPaths.journal, shortcut: 'j' },
  {
    id: 'dead-letters',
    title: 'Dead letters',
    role: 'operate',
    icon: iconPaths.letters,
    group: 'Operate',
    shortcut: 'd',
  },
  { id: 'console', title: 'Console', role: 'view', icon: iconPaths.console, group: 'Operate', shortcut: 'k' },
]

const signIn: PageEntry = {
  id: 'sign-in',
  title: 'Sign in',
  role: 'public',
  icon: iconPaths.user,
  group: 'Access',
}

export function pagesOf({ pages, caller, can }: Session): PageEntry[] {
  const appPages = pages.filter(({ app }) => app !== 'identity')
  // Apps such as the ledger often run only because another app requires them, so they come later.
  const mainApps = new Set(
    pages.filter(({ isHome, hasModule }) => isHome === true || hasModule).map(({ app }) => app),
  )
  return [
    ...(caller.kind === 'anonymous' ? [signIn] : []),
    ...appPages.filter(({ app }) => mainApps.has(app)).map(inGroup),
    ...appPages.filter(({ app }) => !mainApps.has(app)).map(inGroup),
    ...builtIn.filter(({ role }) => can(role)),
    ...pages.filter(({ app }) => app === 'identity').map(inGroup),
  ]
}

/** An operator of several apps with a home page starts on the overview. */
export function homeOf(pages: readonly PageEntry[], { caller, can }: Session): PageEntry | undefined {
  if (caller.kind === 'anonymous') return signIn
  const homes = pages.filter(({ isHome }) => isHome === true)
  return (
    (homes.length === 1 || !can('operate') ? homes[0] : undefined) ??
    pages.find(({ id }) => id === 'overview') ??
    pages.find(({ role, group }) => role !== 'public' && group !== undefined) ??
    pages[0]
  )
}

/** Whether a pupil or a teacher uses the page. */
export function isTranslated({ id }: PageEntry, { pages }: Session): boolean {
  return (
    ['academy', 'academy-join', 'academy-classes', 'account', 'sign-in'].includes(id) &&
    pages.some(({ app }) => app === 'academy')
  )
}

function inGroup(page: Session['pages'][number]): PageEntry {
  const group = page.app === 'identity' ? 'Access' : page.app.replaceAll('-', ' ')
  return { ...page, group: page.isListed ? group : undefined }
}

interface PageModule {
  readonly default: React.ComponentType
}

const bundled = import.meta.glob<PageModule>([
  '../pages/**/*.page.tsx',
  '../../../../actors/*/web/*.page.tsx',
])
const components = new Map<string, React.ComponentType>()

export function componentOf({ id, hasModule }: PageEntry): React.ComponentType {
  const load = Object.entries(bundled).find(([file]) => !hasModule && file.endsWith(`/${id}.page.tsx`))?.[1]
  const component = components.get(id) ?? React.lazy(load ?? (() => loadAppModule(id)))
  components.set(id, component)
  return component
}

/** A user's module receives React and the components as an argument, so it needs no build. */
async function loadAppModule(id: string): Promise<PageModule> {
  const url = `/inspector/pages/${encodeURIComponent(id)}.js`
  const module = (await import(/* @vite-ignore */ url)) as { default: (kit: object) => React.ComponentType }
  const { ActorMap } = await import('../pages/actors/actor-map.tsx')
  return {
    default: module.default({ ...(await import('../index.ts')), ActorMap, React, h: React.createElement }),
  }
}
