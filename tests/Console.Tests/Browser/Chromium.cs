using Microsoft.Playwright;

namespace Cavra.Actors.ConsoleTests.Browser;

/// <summary>One real Chromium for the tests of a collection; each person has a profile of their own in it.</summary>
public sealed class Chromium : IAsyncLifetime
{
    // The shell without windows takes half the processor time of the whole browser.
    private static readonly string[] Names = ["chromium-headless-shell", "chromium", "chromium-browser", "google-chrome"];
    private IPlaywright? _playwright;
    private IBrowser? _browser;

    public async ValueTask InitializeAsync()
    {
        _playwright = await Playwright.CreateAsync();
        _browser = await _playwright.Chromium.LaunchAsync(new()
        {
            ExecutablePath = Program(),
            // Root has no user namespace to put the browser's own sandbox into; the pages are ours.
            ChromiumSandbox = !Environment.IsPrivilegedProcess,
            Args = ["--disable-dev-shm-usage", "--font-render-hinting=none"],
        });
    }

    public async ValueTask DisposeAsync()
    {
        if (_browser is not null) await _browser.CloseAsync();
        _playwright?.Dispose();
    }

    /// <summary>A profile with nobody signed in, for the console at an address.</summary>
    internal async Task<Person> Open(Uri address, int width = 1360, int height = 850, ColorScheme scheme = ColorScheme.Light)
    {
        var context = await _browser!.NewContextAsync(new()
        {
            BaseURL = address.AbsoluteUri,
            // That of a proxy on this machine is its own.
            IgnoreHTTPSErrors = address.IsLoopback,
            ViewportSize = new() { Width = width, Height = height },
            ColorScheme = scheme,
            ReducedMotion = ReducedMotion.Reduce,
            Locale = "en-GB",
            TimezoneId = "UTC",
        });
        context.SetDefaultTimeout((float)Person.Patience.TotalMilliseconds);
        return new Person(context, await context.NewPageAsync(), address);
    }

    private static string Program() =>
        (Environment.GetEnvironmentVariable("PATH") ?? "")
            .Split(':')
            .SelectMany(folder => Names.Select((name, rank) => (Path: Path.Combine(folder, name), Rank: rank)))
            .Where(found => File.Exists(found.Path))
            .MinBy(found => found.Rank).Path
        ?? throw new InvalidOperationException("there is no chromium on the PATH; ./cavra test --slow installs it");
}

/// <summary>Tests that need a browser and not the common installation. They run beside the others.</summary>
[CollectionDefinition(Name)]
public sealed class BrowserCollection : ICollectionFixture<Chromium>
{
    public const string Name = "browser";
}
