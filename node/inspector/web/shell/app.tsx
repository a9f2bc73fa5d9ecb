// The application frame: chooses the page and contains its failures.
import { Component, createElement, Suspense, useEffect, useState } from 'react'
import { Button } from '../components/button.tsx'
import { componentOf, homeOf, isTranslated, pagesOf } from './pages.ts'
import { ErrorNotice, Loading } from '../components/states.tsx'
import { isConnected } from '../data/connection.ts'
import { loadSession, session } from '../data/session.ts'
import { Page } from '../components/layout.tsx'
import { Sidebar } from './sidebar.tsx'
import { Toasts } from '../components/toasts.tsx'
import { usePageId } from '../data/router.ts'
import { useStore } from '../data/store.ts'
import { t, useLanguage } from '../data/language.ts'
import type { Session } from '../data/session.ts'
import type { PropsWithChildren, ReactNode } from 'react'

/** A shorter interruption is not worth a banner. */
const bannerDelayMs = 1_000

export function App(): ReactNode {
  const current = useStore(session)
  const wanted = usePageId()
  useEffect(() => {
    scrollTo(0, 0)
  }, [wanted])
  if (current === undefined)
    return (
      <main>
        <Loading />
      </main>
    )
  return <Shell current={current} wanted={wanted} />
}

function Shell({ current, wanted }: { current: Session; wanted: string }): ReactNode {
  const pages = pagesOf(current)
  const isAnonymous = current.caller.kind === 'anonymous'
  const home = homeOf(pages, current)
  // Signing in leaves the URL unchanged, so a shared link opens afterwards.
  const fallback = isAnonymous || wanted === '' || wanted === 'sign-in' ? home : undefined
  const page = pages.find(({ id }) => id === wanted) ?? fallback
  const hasLanguages = page !== undefined && isTranslated(page, current)
  useLanguage(hasLanguages)
  return (
    <div className="shell">
      <Sidebar
        hasLanguages={hasLanguages}
        pages={pages}
        current={page?.id === 'actor' ? 'actors' : page?.id}
      />
      <main tabIndex={-1}>
        <ConnectionBanner />
        <PageBoundary key={`${page?.id} ${current.caller.id}`}>
          <Suspense fallback={<Loading />}>
            {page === undefined ? (
              <Page
                title="Page not available"
                description="It does not exist, or your roles do not allow it."
              />
            ) : (
              createElement(componentOf(page))
            )}
          </Suspense>
        </PageBoundary>
        <Toasts />
      </main>
    </div>
  )
}

function ConnectionBanner(): ReactNode {
  const isLive = useStore(isConnected)
  const [isShown, setShown] = useState(false)
  useEffect(() => {
    // The login may have been revoked, or a load balancer may have chosen another node.
    void loadSession()
    const timer = setTimeout(() => setShown(!isLive), isLive ? 0 : bannerDelayMs)
    return () => clearTimeout(timer)
  }, [isLive])
  return (
    isShown && (
      <div className="notice tone-warn banner" role="alert">
        <strong>{t('Disconnected.')}</strong> {t('Showing the last data received while reconnecting…')}
      </div>
    )
  )
}

class PageBoundary extends Component<PropsWithChildren, { error: unknown }> {
  override state: { error: unknown } = { error: undefined }

  static getDerivedStateFromError(error: unknown): { error: unknown } {
    return { error }
  }

  override render(): ReactNode {
    if (this.state.error === undefined) return this.props.children
    return (
      <Page title="This page failed" actions={<Button onClick={() => location.reload()}>Reload</Button>}>
        <ErrorNotice error={this.state.error} />
      </Page>
    )
  }
}
