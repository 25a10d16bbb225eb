// Pages link to files as they lie in the repository. This maps those links to the site.
import { copyFileSync, mkdirSync, statSync } from 'node:fs'
import { posix } from 'node:path'
import type { MarkdownRenderer } from 'vitepress'

const repository = process.env.CAVRA_HOME!
const rootPages = ['CHANGELOG.md', 'CONTRIBUTING.md', 'SECURITY.md']
const linkedFiles = new Map<string, string>()

/** Returns the site's path for a file of the repository, or undefined if the site does not include it. */
function findSitePath(file: string): string | undefined {
  if (rootPages.includes(file)) return file
  if (file === 'docs/README.md') return 'index.md'
  if (!/^(docs|runbooks|deploy\/proxy)\//.test(file) || !statSync(`${repository}/${file}`).isFile()) return undefined
  if (/^docs\/.*\.md$/.test(file)) return file.slice('docs/'.length)
  const path = /\.(png|svg)$/.test(file) ? `files/${file}` : `files/${file}.txt`
  linkedFiles.set(path, file)
  return path
}

export function rewriteLinks(markdown: MarkdownRenderer): void {
  markdown.core.ruler.push('repository-links', ({ tokens, env }): void => {
    const page: string = env.relativePath ?? ''
    const folder = rootPages.includes(page) ? '.' : posix.join('docs', posix.dirname(page))
    for (const inline of tokens.map((token) => token.children ?? [])) {
      for (const [index, token] of inline.entries()) {
        const [target, anchor] = (token.attrGet('href') ?? '').split('#')
        if (token.type !== 'link_open' || !target || /^[a-z]+:/.test(target)) continue
        const path = findSitePath(posix.join(folder, target))
        if (path) {
          token.attrSet('href', `./${posix.relative(posix.dirname(page), path)}${anchor ? `#${anchor}` : ''}`)
          if (linkedFiles.has(path)) token.attrSet('target', '_blank')
          continue
        }
        // A link to source code keeps only its text.
        for (const tag of [token, inline.slice(index).find(({ type }) => type === 'link_close')!]) tag.type = 'text'
      }
    }
  })
}

export function copyLinkedSamples(outDir: string): void {
  for (const [path, file] of linkedFiles) {
    mkdirSync(posix.dirname(`${outDir}/${path}`), { recursive: true })
    copyFileSync(`${repository}/${file}`, `${outDir}/${path}`)
  }
}
