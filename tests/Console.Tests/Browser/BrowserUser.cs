using System.Collections.Concurrent;
using Microsoft.Playwright;

namespace Cavra.Actors.ConsoleTests.Browser;

/// <summary>
/// A user with a browser page. Disposing it fails the test if the page logged unexpected errors, including blocked scripts, or sent
/// requests to another origin.
/// </summary>
internal sealed class BrowserUser : IAsyncDisposable
{
    /// <summary>The maximum time to wait for a page. It is long enough for a busy machine.</summary>
    public static readonly TimeSpan WaitTimeout = TimeSpan.FromSeconds(90);

    private readonly IBrowserContext _context;
    private readonly ConcurrentQueue<string> _errors = new();

    public BrowserUser(IBrowserContext context, IPage page, Uri address)
    {
        (_context, Page) = (context, page);
        page.Console += (_, message) => RecordErrorIf(message.Type == "error", $"{message.Text} ({message.Location})");
        page.PageError += (_, error) => RecordErrorIf(true, error);
        page.Request += (_, request) =>
            RecordErrorIf(
                request.Url.StartsWith("http", StringComparison.Ordinal) && new Uri(request.Url).Authority != address.Authority,
                "a request to another host: " + request.Url
            );
    }

    public IPage Page { get; }

    /// <summary>Returns true for browser errors that the test causes deliberately.</summary>
    public Func<string, bool> IsExpectedError { get; set; } = _ => false;

    /// <summary>Locates the text of each visible output row.</summary>
    public ILocator OutputRows => Page.Locator(".log-row:not(.step-mark) .log-text");

    /// <summary>
    /// Waits until the visible output is exactly these lines. Rows are rendered one frame after the state or window size changes.
    /// </summary>
    public Task WaitForOutputAsync(params IEnumerable<string> lines) =>
        Assertions.Expect(OutputRows).ToHaveTextAsync(lines, new() { UseInnerText = true });

    /// <summary>Starts a session through the form and returns its ID.</summary>
    public async Task<long> StartSessionAsync(string runbook, string ticket, string profile = "dev-flex")
    {
        await Page.GotoAsync($"/executions/new?runbook={runbook}&profile={profile}");
        await Page.GetByLabel("Ticket", new() { Exact = true }).FillAsync(ticket);
        await Page.Locator("[data-startable=true]").WaitForAsync();
        await Page.GetByRole(AriaRole.Button, new() { Name = "Start", Exact = true }).ClickAsync();
        // Avoid WaitForURLAsync: it misses a URL change that occurs between its initial check and its subscription.
        var headerOrAlert = Page.Locator(".workspace-header, form [role=alert]").First;
        await headerOrAlert.WaitForAsync();
        var path = await Page.EvaluateAsync<string>("() => location.pathname");
        return long.TryParse(path.Split('/')[^1], CultureInfo.InvariantCulture, out var session)
            ? session
            : throw new ShouldAssertException($"the session did not start: {await headerOrAlert.InnerTextAsync()}");
    }

    /// <summary>Opens a request in the list on the Approvals page, and returns its card.</summary>
    public async Task<ILocator> OpenRequestAsync(string ticket)
    {
        await Page.Locator(".approval-row", new() { HasText = ticket }).ClickAsync();
        var card = Page.Locator(".reading .approval-card", new() { HasText = ticket });
        await card.WaitForAsync();
        return card;
    }

    /// <summary>Opens an address as a link does, without loading the console again, and waits for its data.</summary>
    public async Task NavigateAsync(string address)
    {
        const string script = """
            async href => {
              await __TSR_ROUTER__.navigate({ href })
              do await new Promise(requestAnimationFrame)
              while (__TSR_ROUTER__.state.resolvedLocation?.href !== __TSR_ROUTER__.state.location.href)
              await new Promise(requestAnimationFrame)
            }
            """;
        if (Page.Url == "about:blank") await Page.GotoAsync(address);
        else await Page.EvaluateAsync(script, address).WaitAsync(WaitTimeout);
        await WaitUntilLoadedAsync();
    }

    /// <summary>Waits until the page has loaded all of its data.</summary>
    public Task WaitUntilLoadedAsync() => Page.Locator("#page[aria-busy=false]:not(:has([aria-busy=true])) h1").First.WaitForAsync();

    /// <summary>Waits until the session header shows the given state.</summary>
    public Task WaitForStateAsync(string state) => Page.Locator(".workspace-header .chip", new() { HasText = state }).First.WaitForAsync();

    /// <inheritdoc/>
    public async ValueTask DisposeAsync()
    {
        await _context.CloseAsync();
        _errors.Where(c => !IsExpectedError(c) && !IsFailedInference(c)).ShouldBeEmpty();
    }

    // Forms ask the server to infer an environment. It refuses if none has the targets, and the browser logs that.
    private static bool IsFailedInference(string error) =>
        error.Contains("status of 422", StringComparison.Ordinal) && error.Contains("/api/v1/executions/preview", StringComparison.Ordinal);

    private void RecordErrorIf(bool condition, string error)
    {
        if (condition) _errors.Enqueue(error);
    }
}
