// The sidebar follows the manual's index, so that pages are listed in one place.
import { readFileSync } from 'node:fs'
import type { DefaultTheme } from 'vitepress'

function readLinks(text: string): DefaultTheme.SidebarItem[] {
  return [...text.matchAll(/\[([^\]]+)\]\((?:\.\.\/)?([^)]+)\.md\)/g)].map(([, title, page]) => ({
    text: title[0].toUpperCase() + title.slice(1),
    link: `/${page}`,
  }))
}

function readLine(line: string): DefaultTheme.SidebarItem[] {
  const group = /^- \*\*(.+):\*\*/.exec(line)
  return group ? [{ text: group[1], collapsed: true, items: readLinks(line) }] : readLinks(line)
}

export function readSidebar(): DefaultTheme.SidebarItem[] {
  const sections = readFileSync(`${process.env.CAVRA_HOME}/docs/README.md`, 'utf8').split(/^## /m).slice(1)
  return sections.map((section) => {
    const [text, ...lines] = section.split('\n')
    return { text, items: lines.flatMap(readLine) }
  })
}
