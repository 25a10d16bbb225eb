using Cavra.Actors.Testing.Facts;
using Microsoft.Playwright;

namespace Cavra.Actors.ConsoleTests.Browser;

/// <summary>A real Chromium browser shared by the tests of a collection. Each user gets a separate browser context.</summary>
public sealed class ChromiumFixture : IAsyncLifetime
{
    // Prefer the headless shell, which uses half the CPU time of the full browser.
    private static readonly string[] ExecutableNames = ["chromium-headless-shell", "chromium", "chromium-browser", "google-chrome"];
    private IPlaywright? _playwright;
    private IBrowser? _browser;

    public async ValueTask InitializeAsync()
    {
        TestPrerequisites.RequireNode();
        // Assertions do not use the context's timeout. Their default of five seconds is too short for a step on a busy machine.
        Assertions.SetDefaultExpectTimeout((float)BrowserUser.WaitTimeout.TotalMilliseconds);
        _playwright = await Playwright.CreateAsync();
        _browser = await _playwright.Chromium.LaunchAsync(new()
        {
            ExecutablePath = FindExecutable(),
            // Chromium's sandbox is unavailable when running as root. It is safe to disable because the tests load only our own pages.
            ChromiumSandbox = !Environment.IsPrivilegedProcess,
            // Emulating a GPU and optimizing scripts cost more CPU time than they save in short tests.
            Args = ["--disable-dev-shm-usage", "--font-render-hinting=none", "--disable-gpu", "--disable-software-rasterizer", "--js-flags=--max-opt=1"],
        });
    }

    public async ValueTask DisposeAsync()
    {
        if (_browser is not null) await _browser.CloseAsync();
        _playwright?.Dispose();
    }

    /// <summary>Opens a new, signed-out browser context for the console at the given URL.</summary>
    internal async Task<BrowserUser> OpenContextAsync(Uri address, int width = 1360, int height = 850, ColorScheme scheme = ColorScheme.Light)
    {
        var context = await _browser!.NewContextAsync(new()
        {
            BaseURL = address.AbsoluteUri,
            // A local test proxy uses a self-signed certificate.
            IgnoreHTTPSErrors = address.IsLoopback,
            ViewportSize = new() { Width = width, Height = height },
            ColorScheme = scheme,
            ReducedMotion = ReducedMotion.Reduce,
            Locale = "en-GB",
            TimezoneId = "UTC",
        });
        context.SetDefaultTimeout((float)BrowserUser.WaitTimeout.TotalMilliseconds);
        return new BrowserUser(context, await context.NewPageAsync(), address);
    }

    private static string FindExecutable() =>
        ExecutableNames.Select(TestPrograms.Find).FirstOrDefault(path => path is not null)
        ?? throw new InvalidOperationException("there is no chromium on the PATH; ./cavra test --slow installs it");
}

/// <summary>Tests that need a browser but not the shared instance. They run in parallel with the other tests.</summary>
[CollectionDefinition(Name)]
public sealed class BrowserCollection : ICollectionFixture<ChromiumFixture>
{
    public const string Name = "browser";
}
