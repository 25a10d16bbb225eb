using Cavra.Actors.ConsoleTests.Browser;
using Microsoft.Playwright;

namespace Cavra.Actors.ConsoleTests.Jobs;

/// <summary>Counts a user's clicks in the browser. Each mouse press and each selection from a dropdown counts as one click.</summary>
internal sealed class ClickCounter
{
    private const string Script = """
        (() => {
          // A second count on the same page begins anew; it does not count twice.
          if (window.countsClicks) return
          window.countsClicks = true
          const count = () => sessionStorage.setItem('clicks', String(Number(sessionStorage.getItem('clicks') ?? 0) + 1))
          addEventListener('mousedown', e => { if (e.target.localName !== 'select') count() }, true)
          addEventListener('change', e => { if (e.target.localName === 'select') count() }, true)
        })()
        """;

    private readonly IPage _page;

    private ClickCounter(IPage page) => _page = page;

    /// <summary>Opens the home page and starts counting from zero. The count survives page reloads.</summary>
    public static async Task<ClickCounter> StartAtHomePageAsync(BrowserUser person)
    {
        await person.Page.AddInitScriptAsync(Script);
        await person.Page.GotoAsync("/");
        await person.Page.EvaluateAsync("() => sessionStorage.removeItem('clicks')");
        return new(person.Page);
    }

    public async Task<int> GetCountAsync() => int.Parse(await _page.EvaluateAsync<string>("() => sessionStorage.getItem('clicks') ?? '0'"));

    /// <summary>Clicks the first link with the given name.</summary>
    public Task ClickLinkAsync(string name) => _page.GetByRole(AriaRole.Link, new() { Name = name, Exact = true }).First.ClickAsync();

    /// <summary>Opens a run from the list of latest runs on the home page.</summary>
    public Task ClickLatestRunAsync(string ticket) => _page
        .GetByRole(AriaRole.Region, new() { Name = "Latest runs" }).GetByRole(AriaRole.Link).Filter(new() { HasText = ticket }).ClickAsync();

    /// <summary>Clicks the first button with the given name.</summary>
    public Task ClickButtonAsync(string name) => _page.GetByRole(AriaRole.Button, new() { Name = name, Exact = true }).First.ClickAsync();

    /// <summary>Clicks the confirmation button of the open dialog.</summary>
    public Task ConfirmDialogAsync(string buttonName) =>
        _page.GetByRole(AriaRole.Dialog).GetByRole(AriaRole.Button, new() { Name = buttonName, Exact = true }).ClickAsync();
}
