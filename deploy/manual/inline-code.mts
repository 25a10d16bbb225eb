// The server's content security policy allows no inline scripts, so those that VitePress writes into each page move to files.
import { createHash } from 'node:crypto'
import { writeFileSync } from 'node:fs'

const scripts = new Map<string, string>()

export function moveInlineCode(html: string, base: string): string {
  return html.replace(/<script id="([\w-]+)">(.*?)<\/script>/gs, (_, id: string, code: string): string => {
    const path = `assets/${id}.${createHash('sha256').update(code).digest('hex').slice(0, 8)}.js`
    scripts.set(path, code)
    return `<script src="${base}${path}"></script>`
  })
}

export function writeInlineCode(outDir: string): void {
  for (const [path, code] of scripts) writeFileSync(`${outDir}/${path}`, code)
}
