// screenshot.mjs URL USER FILE: saves a page of a development instance's console, with the Playwright of the console's tests.
import { execSync } from 'node:child_process'

const [url, user, path] = process.argv.slice(2)
const { chromium } = await import(`${process.env.CAVRA_BIN}/Console.Tests/release/.playwright/package/index.mjs`)
const executablePath = execSync('command -v chromium-headless-shell || command -v chromium', { encoding: 'utf8' }).trim()
const browser = await chromium.launch({ executablePath, args: ['--disable-gpu', '--font-render-hinting=none'] })
const page = await browser.newPage({ viewport: { width: 1240, height: 800 }, locale: 'en-GB', timezoneId: 'UTC', reducedMotion: 'reduce' })
await page.goto(url)
await page.locator(`[data-subject=${user}]`).click()
await page.locator(`[data-subject=${user}]`).waitFor({ state: 'detached' })
await page.goto(url)
await page.locator('main h1').first().waitFor()
// Live updates keep the network busy, so wait until the content has settled.
for (let before = '', now; (now = await page.locator('main').innerText()).length !== before.length; before = now) await page.waitForTimeout(2000)
await page.screenshot({ path })
await browser.close()
