using Cavra.Actors.ConsoleTests.Browser;
using Cavra.Actors.Testing.Documents;
using Microsoft.Playwright;

namespace Cavra.Actors.ConsoleTests.Pages;

/// <summary>
/// Checks an open page for accessibility violations in both themes (axe-core, WCAG 2.2 AA: names, roles and contrast) and for layout
/// problems on three screen sizes. It can also save screenshots for manual review.
/// </summary>
internal static class PageQualityChecker
{
    // The page reacts to a new size in the first frame, and shows the result in the second.
    private const string WaitForLayoutScript = """
        async () => {
          await document.fonts.ready
          await new Promise(requestAnimationFrame)
          await new Promise(requestAnimationFrame)
        }
        """;

    private static readonly string AxeScript = File.ReadAllText(
        Path.Combine(GeneratedDocument.Root, "src", "Console", "node_modules", "axe-core", "axe.min.js")
    );

    private static readonly (int Width, int Height)[] Screens = [(1440, 900), (1024, 768), (360, 740)];

    /// <summary>The pages that every run also checks on a tablet and in the dark theme. The nightly run does so for all pages.</summary>
    private static readonly string[] MainPages = ["console-home", "console-approvals", "console-run", "console-editor"];

    /// <summary>Returns one line per layout or accessibility problem on the open page, or an empty list if there are none.</summary>
    public static async Task<List<string>> FindProblemsAsync(BrowserUser person, string name)
    {
        var (page, problems) = (person.Page, new List<string>());
        foreach (var (width, height) in Screens.Where(screen => screen != Screens[1] || HasAllVariants(name)))
        {
            await page.SetViewportSizeAsync(width, height);
            await page.EvaluateAsync(WaitForLayoutScript).WaitAsync(BrowserUser.WaitTimeout);
            if (width != Screens[1].Width) await SaveScreenshotAsync(page, width == Screens[0].Width ? name : name + "-narrow");
            problems.AddRange((await PageLayoutChecker.FindProblemsAsync(page)).Select(p => $"{name}, {width} wide: {p}"));
        }

        await page.SetViewportSizeAsync(Screens[0].Width, Screens[0].Height);
        problems.AddRange(await FindAccessibilityViolationsAsync(page, "document", name));
        return problems;
    }

    /// <summary>
    /// Runs axe-core on part of the page. The light theme gets all rules. The dark theme has the same markup, so it gets only the color
    /// rules.
    /// </summary>
    public static async Task<IEnumerable<string>> FindAccessibilityViolationsAsync(IPage page, string scope, string name)
    {
        // The script is evaluated through the debugger, so the page's Content Security Policy does not apply.
        if (!await page.EvaluateAsync<bool>("'axe' in window")) await page.EvaluateAsync($"{{ {AxeScript} }}");
        var result = await page.EvaluateAsync<JsonElement>($$"""
            async hasDark => {
              const theme = document.documentElement.dataset
              const run = rules => axe.run({{scope}}, { runOnly: rules, resultTypes: ['violations'] })
              theme.theme = 'light'
              const light = await run(['wcag2a', 'wcag2aa', 'wcag21a', 'wcag21aa', 'wcag22aa', 'best-practice'])
              if (!hasDark) return light.violations
              theme.theme = 'dark'
              const dark = await run(['color-contrast', 'link-in-text-block'])
              theme.theme = 'light'
              return [...light.violations, ...dark.violations]
            }
            """, HasAllVariants(name));
        return result
            .EnumerateArray()
            .Select(v =>
                $"{name}: {v.GetProperty("id")} ({v.GetProperty("help")}): {string.Join(" | ", v.GetProperty("nodes").EnumerateArray().Take(3).Select(n => n.GetProperty("html")))}"
            );
    }

    /// <summary>Runs axe-core's WCAG rules on a page of the manual, in both of its themes.</summary>
    public static async Task<string[]> FindManualViolationsAsync(IPage page)
    {
        await page.EvaluateAsync($"{{ {AxeScript} }}");
        return await page.EvaluateAsync<string[]>("""
            async () => {
              const sheet = new CSSStyleSheet()
              sheet.replaceSync('* { transition: none !important }')
              document.adoptedStyleSheets = [sheet]
              const run = rules => axe.run({ runOnly: rules, resultTypes: ['violations'] })
              const light = await run(['wcag2a', 'wcag2aa', 'wcag21a', 'wcag21aa', 'wcag22aa'])
              document.documentElement.classList.add('dark')
              const dark = await run(['color-contrast', 'label-content-name-mismatch'])
              return [...light.violations, ...dark.violations].map(violation => `${violation.id}: ${violation.nodes[0].html}`)
            }
            """);
    }

    /// <summary>Saves a screenshot for manual review, if <c>CAVRA_PICTURES</c> names a folder.</summary>
    public static async Task SaveScreenshotAsync(IPage page, string name)
    {
        if (Environment.GetEnvironmentVariable("CAVRA_PICTURES") is not { Length: > 0 } folder) return;
        var path = Path.Combine(GeneratedDocument.Root, folder, name + ".png");
        await page.ScreenshotAsync(new() { Path = path, Animations = ScreenshotAnimations.Disabled, Caret = ScreenshotCaret.Hide });
    }

    private static bool HasAllVariants(string name) => NightlyRun.IsActive || MainPages.Contains(name);
}
