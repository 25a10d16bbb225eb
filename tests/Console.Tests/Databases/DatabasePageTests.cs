using System.Net.Http.Json;
using Cavra.Actors.ConsoleTests.Browser;
using Cavra.Actors.ConsoleTests.Pages;
using Microsoft.Playwright;

namespace Cavra.Actors.ConsoleTests.Databases;

/// <summary>Tests queries, SQL blocks and row diffs against the demo database.</summary>
[Collection(ConsoleCollection.Name)]
public sealed class DatabasePageTests(ConsoleFixture fixture) : IClassFixture<DemoDatabaseFixture>
{
    [Fact]
    public async Task Query_InCommandBoxAndNotebook_ShowsRowsOnlyToPermittedUsers()
    {
        await using var person = await fixture.SignInAsync("operator");
        var page = person.Page;
        var run = await SubmitAsync(page, "SELECT id, '<b>' || id AS markup FROM orders ORDER BY id");

        await GetCell(page, "<b>20").WaitForAsync();
        await page.GetByRole(AriaRole.Button, new() { Name = "Next", Exact = true }).ClickAsync();
        await GetCell(page, "<b>21").WaitForAsync();
        (await page.Locator(".row-grid tbody tr").CountAsync()).ShouldBe(20);
        (await PageQualityChecker.FindProblemsAsync(person, "console-database")).ShouldBeEmpty();

        await SubmitAsync(page, "SELECT n FROM generate_series(1, 1996) n");
        var download = await page.RunAndWaitForDownloadAsync(() => page.GetByRole(AriaRole.Button, new() { Name = "Download CSV" }).ClickAsync());
        (await File.ReadAllLinesAsync(await download.PathAsync())).Length.ShouldBe(1997);
        await page.GetByText("1 to 20 of 1,996 rows").WaitForAsync();

        await using var viewer = await fixture.SignInAsync("viewer");
        viewer.IsExpectedError = error => error.Contains("403", StringComparison.Ordinal);
        await viewer.Page.GotoAsync(run);
        await viewer.Page.Locator(".step-rows .note").WaitForAsync();
        (await viewer.Page.Locator(".row-grid").CountAsync()).ShouldBe(0);

        using var http = fixture.Installation.CreateClient();
        const string Markdown = "# Customers\n\n```sql\nSELECT email FROM customers WHERE id = 7;\n```\n";
        using var opened = await http.PostAsJsonAsync("/api/v1/investigations", new { ticket_id = "INC-SQL", environment = "dev", page = Markdown });
        await page.GotoAsync($"/investigations/{(await opened.Content.ReadFromJsonAsync<JsonElement>()).GetProperty("investigation_id")}");
        var block = page.GetByRole(AriaRole.Region, new() { Name = "Block 1" });
        await block.GetByRole(AriaRole.Button, new() { Name = "Run (read-only)" }).ClickAsync();
        await block.GetByText("customer7@example.com").WaitForAsync();
        (await PageQualityChecker.FindProblemsAsync(person, "console-sql-block")).ShouldBeEmpty();
    }

    [Fact]
    public async Task Approval_ChangeWithCascade_ShowsDeletionsFirstAndMarksChangedValues()
    {
        await using var person = await fixture.SignInAsync("operator");
        var run = await SubmitAsync(person.Page, "UPDATE customers SET name = 'Ada' WHERE id = 7; DELETE FROM orders WHERE id = 42");
        await using var approver = await fixture.SignInAsync("approver");

        await approver.Page.GotoAsync(run);

        var changes = approver.Page.GetByRole(AriaRole.Group, new() { Name = "Planned changes" });
        await changes.GetByText("3 rows to delete").WaitForAsync();
        (await changes.Locator(".diff-title .chip").AllInnerTextsAsync()).ShouldBe(["delete", "delete", "update"]);
        (await changes.Locator("mark").AllTextContentsAsync()).ShouldBe(["Customer 7", "Ada"]);
        (await PageQualityChecker.FindProblemsAsync(approver, "console-rows")).ShouldBeEmpty();
    }

    [Fact]
    public async Task Approval_ThousandsOfRows_LoadsOnePageAtATime()
    {
        await using var person = await fixture.SignInAsync("operator");
        var (rows, shownRows) = NightlyRun.IsActive ? ("10000", "10,000") : ("3000", "3,000");
        var run = await SubmitAsync(person.Page, $"INSERT INTO order_items SELECT 1, 'gift ' || n, 1 FROM generate_series(1, {rows}) n");
        await using var approver = await fixture.SignInAsync("approver");
        var page = approver.Page;
        var requestCount = 0;
        page.Request += (_, request) => requestCount += request.Url.Contains("/result", StringComparison.Ordinal) ? 1 : 0;

        await page.GotoAsync(run);

        await page.GetByText($"1 to 20 of {shownRows} rows").WaitForAsync();
        requestCount.ShouldBe(1);
        await PageQualityChecker.SaveScreenshotAsync(page, "console-many-rows");
        for (var click = 0; click < 50; click++)
            await page.GetByRole(AriaRole.Button, new() { Name = "Next", Exact = true }).ClickAsync();
        await GetCell(page, "gift 1010").WaitForAsync();
        requestCount.ShouldBe(2);
    }

    [Fact]
    public async Task NewDatabase_Admin_GetsGrantsChecksItAndTargetsItByName()
    {
        await using var person = await fixture.SignInWithRolesAsync("dora", "admin", "operator");
        var page = person.Page;
        // A check returns no rows.
        person.IsExpectedError = error => error.Contains("/result", StringComparison.Ordinal);
        await page.GotoAsync("/databases/shop");

        await page.GetByRole(AriaRole.Button, new() { Name = "Show grants" }).ClickAsync();
        await page.GetByRole(AriaRole.Dialog).GetByText("GRANT SELECT").First.WaitForAsync();
        await page.Keyboard.PressAsync("Escape");
        await page.GetByRole(AriaRole.Button, new() { Name = "Check connection" }).ClickAsync();

        await person.WaitForStateAsync("Completed");
        await page.GetByRole(AriaRole.Log).GetByText("cavra_read can read 3 tables").WaitForAsync();

        await page.GotoAsync("/");
        await page.GetByLabel("Target").FillAsync("shop");
        await page.GetByLabel("Command or query").FillAsync("SELECT 1");
        await page.GetByRole(AriaRole.Button, new() { Name = "Run (read-only)" }).WaitForAsync();
    }

    private static ILocator GetCell(IPage page, string text) => page.GetByRole(AriaRole.Cell, new() { Name = text, Exact = true });

    /// <summary>Runs SQL from the database's page, and returns the URL of the run.</summary>
    private static async Task<string> SubmitAsync(IPage page, string sql)
    {
        await page.GotoAsync("/databases");
        await page.GetByRole(AriaRole.Link, new() { Name = "shop", Exact = true }).ClickAsync();
        await page.GetByLabel("Command or query").FillAsync(sql);
        await page.Locator(".command-box [type=submit]").ClickAsync();
        return (await page.Locator(".block-output a").GetAttributeAsync("href"))!;
    }
}
