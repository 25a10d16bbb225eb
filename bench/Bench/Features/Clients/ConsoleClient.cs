using Cavra.Actors.Bench.Features.Lab;
using Cavra.Actors.Testing.Facts;
using Microsoft.Playwright;

namespace Cavra.Actors.Bench.Features.Clients;

/// <summary>Uses the console in Chromium, as a user who has signed in.</summary>
/// <param name="call">Does the job, and returns the text that the user then sees.</param>
internal sealed class ConsoleClient(FeatureWorkspace workspace, IPlaywright playwright, Func<IPage, Task<string>> call) : IFeatureClient
{
    private const string LoadedPage = "#page[aria-busy=false]:not(:has([aria-busy=true])) h1";
    private const float TimeoutMs = 60_000;

    // Checks in every frame. A locator would check less and less often while it waits.
    private const string WaitScript = """
        async ([selector, text]) => {
          const deadline = performance.now() + 60000
          while (!document.querySelector(selector)?.innerText.includes(text)) {
            if (performance.now() > deadline) throw new Error(`no ${selector} with "${text}" in: ${document.body.innerText.slice(0, 1000)}`)
            await new Promise(requestAnimationFrame)
          }
        }
        """;

    private IBrowser? _browser;
    private IPage? _page;

    internal static string? Chromium { get; } = TestPrograms.Find("chromium-headless-shell") ?? TestPrograms.Find("chromium");

    internal static Task<IFeatureClient> ForPageAsync(FeatureWorkspace workspace, string path) =>
        OpenAsync(workspace, _ => Task.CompletedTask, async page =>
        {
            await LoadAsync(page, path);
            return await page.Locator("#page").InnerTextAsync();
        });

    internal static Task<IFeatureClient> ForCommandBoxAsync(FeatureWorkspace workspace, string path, string? target)
    {
        return OpenAsync(workspace, SelectTargetAsync, SubmitAsync);

        async Task SelectTargetAsync(IPage page)
        {
            await LoadAsync(page, path);
            if (target is not null)
                await page.Locator(".command-box").GetByLabel("Target").FillAsync(target);
        }

        async Task<string> SubmitAsync(IPage page)
        {
            var box = page.Locator(".command-box");
            await box.GetByLabel("Command or query").FillAsync(workspace.Read("command").TrimEnd());
            await box.Locator("[type=submit]").ClickAsync();
            var lastToken = workspace.Read("tokens").TrimEnd().Split('\n')[^1];
            await page.EvaluateAsync(WaitScript, new[] { ".command-box", lastToken });
            return await box.Locator(".block-output").Last.InnerTextAsync();
        }
    }

    public async Task CallAsync(CancellationToken cancellationToken) => workspace.WriteOutput(await call(_page!).WaitAsync(cancellationToken));

    public async ValueTask DisposeAsync()
    {
        if (_browser is not null)
            await _browser.DisposeAsync();
        playwright.Dispose();
    }

    private static async Task LoadAsync(IPage page, string path)
    {
        await page.GotoAsync(path);
        await page.EvaluateAsync(WaitScript, new[] { LoadedPage, "" });
    }

    private static async Task<IFeatureClient> OpenAsync(FeatureWorkspace workspace, Func<IPage, Task> prepare, Func<IPage, Task<string>> call)
    {
        var client = new ConsoleClient(workspace, await Playwright.CreateAsync(), call);
        try
        {
            await prepare(await client.SignInAsync());
            return client;
        }
        catch
        {
            await client.DisposeAsync();
            throw;
        }
    }

    private async Task<IPage> SignInAsync()
    {
        _browser = await playwright.Chromium.LaunchAsync(new() { ExecutablePath = Chromium, Args = ["--disable-gpu"] });
        _page = await _browser.NewPageAsync(new() { BaseURL = workspace.Lab.Installation.Dev.Console });
        _page.SetDefaultTimeout(TimeoutMs);
        await _page.GotoAsync("/");
        await _page.Locator("[data-subject=operator]").ClickAsync();
        await _page.GetByRole(AriaRole.Navigation, new() { Name = "Main" }).WaitForAsync();
        return _page;
    }
}
