using System.Diagnostics;
using Cavra.Actors.ConsoleTests.Browser;
using Microsoft.Playwright;

namespace Cavra.Actors.ConsoleTests.Pages;

/// <summary>
/// Verifies that all lines of a 200,000-line log are reachable while only a few are in the DOM. Timings are logged but not asserted,
/// because they vary by machine.
/// </summary>
[Collection(ConsoleCollection.Name)]
public sealed class LongLogTests(ConsoleFixture fixture, ITestOutputHelper output)
{
    private const string ErrorText = "no space left";
    private const long MaxHeapBytes = 128 * 1024 * 1024;

    [Fact]
    public async Task LogViewer_200000Lines_SupportsScrollSearchAndLinks()
    {
        await using var person = await fixture.SignInAsync("operator2");
        var page = person.Page;
        await person.StartSessionAsync("rb-long", "INC-4001");
        await person.WaitForStateAsync("Failed");
        await page.Locator(".output-foot").GetByText("200,001 lines").WaitForAsync();

        await MeasureAndLogAsync("scrolled to the middle", async () =>
        {
            await page.Locator(".log").EvaluateAsync("log => { log.scrollTop = log.scrollHeight / 2 }");
            await page.Locator(".log-row", new() { HasText = "entry 100000 of" }).WaitForAsync();
        });
        await MeasureAndLogAsync("typed and found", async () =>
        {
            await page.Keyboard.PressAsync("/");
            await page.Keyboard.TypeAsync("entry 177777 ");
            await page.Locator(".log-row.current", new() { HasText = "entry 177777 of" }).WaitForAsync();
        });
        await MeasureAndLogAsync("jumped to the error", async () =>
        {
            await page.GetByRole(AriaRole.Button, new() { Name = "Jump to error" }).ClickAsync();
            await page.Locator(".log-row.marked", new() { HasText = ErrorText }).WaitForAsync();
        });
        (await page.Locator(".log-row").CountAsync()).ShouldBeLessThan(200);
        (await GetHeapSizeAsync(page)).ShouldBeInRange(1, MaxHeapBytes);

        await MeasureAndLogAsync("loaded anew at a line", async () =>
        {
            await page.GotoAsync(page.Url.Split('?')[0] + "?step=1&line=150000");
            await page.Locator(".log-row.marked", new() { HasText = "entry 150000 of" }).WaitForAsync();
        });
    }

    private async Task MeasureAndLogAsync(string label, Func<Task> action)
    {
        var stopwatch = Stopwatch.StartNew();
        await action();
        output.WriteLine($"{label} after {stopwatch.ElapsedMilliseconds} ms");
    }

    /// <summary>Returns the size of the page's JavaScript heap in bytes after garbage collection.</summary>
    private async Task<long> GetHeapSizeAsync(IPage page)
    {
        var devTools = await page.Context.NewCDPSessionAsync(page);
        await devTools.SendAsync("HeapProfiler.collectGarbage");
        var used = (await devTools.SendAsync("Runtime.getHeapUsage"))!.Value.GetProperty("usedSize").GetInt64();
        output.WriteLine($"the page holds {used / 1024 / 1024} MiB");
        return used;
    }

    [Fact]
    public async Task LogViewer_LinkedLine_StaysVisibleAsOutputGrows()
    {
        using var operators = fixture.Installation.CreateClient("operator2");
        var session = await ConsoleTestRunbooks.StartSessionAsync(operators, "rb-lines", "INC-4002");
        await using var person = await fixture.SignInAsync("operator2", height: 560);
        await person.Page.GotoAsync($"/executions/{session}?step=1&line=25");
        await person.Page.Locator(".log-row.marked", new() { HasText = "line 25" }).WaitForAsync();
        await person.Page.Locator(".output-foot").GetByText("60 lines").WaitForAsync();
        await Assertions.Expect(person.Page.Locator(".log-row.marked")).ToBeInViewportAsync();
    }
}
