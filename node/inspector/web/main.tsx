// Entry point of the inspector.
import './styles/base.css'
import './styles/components.css'
import './styles/shell.css'
import './styles/pages.css'
import { createRoot } from 'react-dom/client'
import { App } from './shell/app.tsx'
import { applyTheme } from './data/theme.ts'
import { isConnected } from './data/connection.ts'
import { loadSession } from './data/session.ts'

// A browser does not retry a module that failed to load, so reload when the node is reachable again.
addEventListener('vite:preloadError', () => {
  isConnected.subscribe(() => {
    if (isConnected.get()) location.reload()
  })
})

applyTheme()
void loadSession()
createRoot(document.querySelector('#root') as HTMLElement).render(<App />)
