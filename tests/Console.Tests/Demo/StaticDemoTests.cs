using Cavra.Actors.ConsoleTests.Browser;
using Cavra.Actors.ConsoleTests.Source;
using Cavra.Actors.Testing;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Hosting;
using Microsoft.Extensions.FileProviders;
using Microsoft.Extensions.Logging;
using Microsoft.Playwright;

namespace Cavra.Actors.ConsoleTests.Demo;

/// <summary>Tests the output of <c>cavra console --static</c>, served from a subdirectory of a plain static file server.</summary>
[Collection(BrowserCollection.Name)]
public sealed class StaticDemoTests(ChromiumFixture browser)
{
    // Each page is paired with text that appears only after its data has loaded.
    private static readonly (string Address, string Shows)[] Pages =
    [
        ("/", "Action required"), ("/executions", "INC-1"), ("/executions/150", "Output"), ("/approvals", "Approve"), ("/workers", "Slots in use"),
        ("/runbooks", "Free up disk space"), ("/runbooks/rb-disk-pressure", "Delete rotated logs"),
        ("/runbooks/rb-disk-pressure?tab=runs", "Execution time"), ("/runbooks/rb-disk-pressure?tab=versions", "From version"),
        ("/executions/new?runbook=rb-disk-pressure&ticket=INC-1", "Delete rotated logs"), ("/hosts", "web-1"), ("/schedules", "nightly-health"),
        ("/hooks", "alertmanager"), ("/accounts", "deploy-pipeline"), ("/audit", "Run: create"), ("/audit?tab=report", "All records are intact"),
        ("/operations", "worker_orchestration"), ("/break-glass", "Break-glass"), ("/policy", "2 from payments"),
        ("/policy?tab=source", "trusted_folders"), ("/credentials", "Stored in"), ("/notifications", "hooks.slack.com"), ("/on-call", "payments"),
        ("/retention", "365 days"),
        ("/assurance?part=handoff", "Synthetic preview"),
    ];

    [Fact]
    public async Task StaticDemo_EveryPage_ShowsDataAndDemoNotice()
    {
        await using var site = await StaticDemoServer.StartAsync();
        await using var person = await browser.OpenContextAsync(site.Address);
        var page = person.Page;
        await page.GotoAsync(site.Address.AbsoluteUri);
        var problems = new List<string>();
        foreach (var (address, expectedText) in Pages)
        {
            // Navigate as a link does, without reloading the document.
            await page.EvaluateAsync("address => { location.hash = address }", address);
            await page.Locator("#page").GetByText(expectedText).First.WaitForAsync();
            await page.GetByRole(AriaRole.Note).GetByText("Demo").WaitForAsync();
            problems.AddRange((await PageLayoutChecker.FindProblemsAsync(page)).Select(p => $"{address}: {p}"));
        }

        problems.ShouldBeEmpty();
        await page.GotoAsync("about:blank");
        await page.GotoAsync($"{site.Address}#/executions/new?runbook=rb-disk-pressure&ticket=INC-1");
        await page.Locator("[data-startable=true]").WaitForAsync();
        await page.GetByRole(AriaRole.Button, new() { Name = "Start", Exact = true }).ClickAsync();
        await page.GetByRole(AriaRole.Alert).GetByText("This is a demo").WaitForAsync();
    }

    [Fact]
    public async Task StaticDemo_TimeSlider_UpdatesWholePage()
    {
        await using var site = await StaticDemoServer.StartAsync();
        await using var person = await browser.OpenContextAsync(site.Address);
        var page = person.Page;
        await page.GotoAsync($"{site.Address}#/executions/3?tab=timeline");
        await person.WaitForStateAsync("Completed");
        var slider = page.GetByRole(AriaRole.Slider, new() { Name = "Run history position" });

        await slider.PressAsync("Home");

        await person.WaitForStateAsync("Queued");
        await page.Locator(".step[data-step='1'][data-state=pending]").WaitForAsync();
        await page.GetByRole(AriaRole.Tab, new() { Name = "Output" }).ClickAsync();
        await person.WaitForOutputAsync([]);
        await slider.PressAsync("End");
        await person.WaitForStateAsync("Completed");
        await page.Locator(".step[data-step='1'][data-state=succeeded]").WaitForAsync();
    }

    [Fact]
    public async Task ConsoleStatic_OverwritesEarlierDemoButNotOtherFiles()
    {
        using var folder = new TemporaryDemoDirectory();
        var file = Path.Combine(folder.Path, "index.html");
        await File.WriteAllTextAsync(file, "mine");

        var exception = await Record.ExceptionAsync(() => WriteStaticDemoAsync(folder.Path));

        exception.ShouldNotBeNull().Message.ShouldContain("contains other files");
        (await File.ReadAllTextAsync(file)).ShouldBe("mine");
        File.Delete(file);
        await WriteStaticDemoAsync(folder.Path);
        await WriteStaticDemoAsync(folder.Path);
        (await File.ReadAllTextAsync(file)).ShouldContain("./assets/");
    }

    private static Task WriteStaticDemoAsync(string folder) => ConsoleToolRunner.RunAsync(
        "dotnet", Path.Combine(RunningCluster.BinariesRoot, "Cli", RunningCluster.BuildConfiguration, "Cavra.Actors.Cli.dll"), "console", "--static", folder);

    /// <summary>A temporary directory that is deleted on disposal.</summary>
    private sealed class TemporaryDemoDirectory : IDisposable
    {
        public string Path { get; } = Directory.CreateTempSubdirectory("cavra-demo-").FullName;

        public void Dispose() => Directory.Delete(Path, recursive: true);
    }

    /// <summary>A static file server that serves the demo from a subdirectory.</summary>
    private sealed class StaticDemoServer(WebApplication app, TemporaryDemoDirectory files) : IAsyncDisposable
    {
        public Uri Address => new($"{app.Urls.First()}/products/demo/");

        public static async Task<StaticDemoServer> StartAsync()
        {
            var files = new TemporaryDemoDirectory();
            await WriteStaticDemoAsync(Path.Combine(files.Path, "products", "demo"));
            var builder = WebApplication.CreateSlimBuilder();
            builder.Logging.ClearProviders();
            builder.WebHost.UseUrls("http://127.0.0.1:0");
            var app = builder.Build();
            app.UseFileServer(new FileServerOptions { FileProvider = new PhysicalFileProvider(files.Path) });
            await app.StartAsync();
            return new StaticDemoServer(app, files);
        }

        public async ValueTask DisposeAsync()
        {
            await app.DisposeAsync();
            files.Dispose();
        }
    }
}
