import { inBrowser, withBase, type Theme } from 'vitepress'
import theme from 'vitepress/theme'
import movedSections from './moved-sections.json'
import './style.css'

// Browsers do not send the anchor to the server, which can therefore redirect only whole pages (ManualMiddleware).
function redirectMovedSection(): void {
  const page = location.pathname.slice(withBase('/').length).replace(/\.html$/, '')
  const target = (movedSections as Record<string, string>)[page + location.hash]
  if (target) location.replace(withBase(`/${target.replace('#', '.html#')}`))
}

export default {
  extends: theme,
  enhanceApp(): void {
    if (!inBrowser) return
    redirectMovedSection()
    addEventListener('hashchange', redirectMovedSection)
  },
} satisfies Theme
