using System.Text.RegularExpressions;
using Cavra.Actors.ConsoleTests.Browser;
using Cavra.Actors.Testing;
using Microsoft.Playwright;

namespace Cavra.Actors.ConsoleTests.Pages;

/// <summary>Tests the documentation site in a browser, which fails on blocked scripts and on requests to other hosts.</summary>
[Collection(BrowserCollection.Name)]
public sealed partial class ManualSiteTests(ChromiumFixture browser)
{
    [Fact]
    public async Task Manual_BelowPathPrefix_NavigatesAndSearchesWithoutOtherHosts()
    {
        var settings = new Dictionary<string, string>
        {
            ["CAVRA_RUNBOOKS"] = RunningInstallation.NoSamplesPath,
            ["CAVRA_PUBLIC_URL"] = "https://tools.example/cavra",
        };
        await using var installation = await RunningInstallation.StartAsync(workerCount: 0, settings);
        var site = new Uri(new Uri(installation.Dev.Api), "/cavra/docs/");
        await using var person = await browser.OpenContextAsync(site);
        var page = person.Page;

        await page.GotoAsync("guides/files.md#edit-a-file", new() { WaitUntil = WaitUntilState.Commit });
        await page.Locator("#edit-a-file").WaitForAsync();
        page.Url.ShouldBe(site + "guides/files.html#edit-a-file");

        (await page.GotoAsync("guides/writing-runbooks.md"))!.Status.ShouldBe(200, "./cavra test builds the site");
        (await page.Locator("main").InnerTextAsync()).ShouldContain("{{inputs.");
        // The theme is applied by a script, so this waits until the page handles clicks.
        await page.Locator(".VPNavBarAppearance [role=switch][title*=theme]").WaitForAsync();
        await page.GetByRole(AriaRole.Button, new() { Name = "Search" }).ClickAsync();
        await page.GetByRole(AriaRole.Searchbox).FillAsync("CavraClockStepped");
        await page.Locator("a.result[href*='alerts.html#cavraclockstepped']").ClickAsync();

        await page.Locator("h1", new() { HasText = "Respond to Cavra alerts" }).WaitForAsync();
        await page.Locator("#cavraclockstepped").WaitForAsync();
        page.Url.ShouldBe(site + "reference/alerts.html#cavraclockstepped");

        (await PageQualityChecker.FindManualViolationsAsync(page)).ShouldBeEmpty();
        (await page.EvaluateAsync<int>("async () => (await document.fonts.load('1em Inter')).length")).ShouldBePositive();
        await page.Locator(".VPNavBarMenu").GetByRole(AriaRole.Link, new() { Name = "Console" }).ClickAsync();
        await page.Locator("[data-subject=operator]").WaitForAsync();
        new Uri(page.Url).AbsolutePath.ShouldBe("/cavra/");
    }

    [Fact]
    public void Manual_EveryLink_LeadsToFileAndHeading()
    {
        var root = Path.Combine(Environment.GetEnvironmentVariable("CAVRA_BIN")!, "ApiHost/release/docs");
        var pages = Directory.GetFiles(root, "*.html", SearchOption.AllDirectories).ToDictionary(path => path, File.ReadAllText);

        var broken = pages.SelectMany(page => LinkRegex().Matches(page.Value)
            .Where(link => !Exists(page.Key, link.Groups["path"].Value, Uri.UnescapeDataString(link.Groups["id"].Value)))
            .Select(link => $"{page.Key}: {link.Value}"));

        pages.Count.ShouldBeGreaterThan(50);
        broken.ShouldBeEmpty();

        bool Exists(string page, string path, string id)
        {
            // The console is not part of the site.
            if (path == "/__cavra_docs__/../") return true;
            var file = path.Length == 0 ? page : Path.GetFullPath(path.Replace("/__cavra_docs__", root, StringComparison.Ordinal), Path.GetDirectoryName(page)!);
            if (file.EndsWith('/')) file += "index.html";
            return id.Length == 0 ? File.Exists(file) : pages.GetValueOrDefault(file, "").Contains($"id=\"{id}\"", StringComparison.Ordinal);
        }
    }

    [GeneratedRegex("""<[a-z][^<>]* (?:href|src)="(?<path>[^":#]*)(?:#(?<id>[^"]*))?["]""", RegexOptions.ExplicitCapture, 10_000)]
    private static partial Regex LinkRegex();
}
