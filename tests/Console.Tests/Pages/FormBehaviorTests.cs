using System.Net.Http.Json;
using System.Text.Json.Nodes;
using Cavra.Actors.ConsoleTests.Browser;
using Microsoft.Playwright;

namespace Cavra.Actors.ConsoleTests.Pages;

/// <summary>Tests what all forms share: conflicts, visible refusals, drafts and single submission.</summary>
[Collection(ConsoleCollection.Name)]
public sealed class FormBehaviorTests(ConsoleFixture fixture)
{
    [Fact]
    public async Task Schedule_TwoUsersEditIt_TheSecondSaveIsRefusedInView()
    {
        using var api = fixture.Installation.CreateClient("operator");
        var address = new Uri("/api/v1/schedules/shared", UriKind.Relative);
        using var added = await api.PutAsJsonAsync(address, new { runbook_id = "rb-lines", cron = "30 4 1 1 *" });
        added.EnsureSuccessStatusCode();
        await using var first = await fixture.SignInAsync("operator", 390, 740);
        await using var second = await fixture.SignInAsync("operator2");
        first.IsExpectedError = error => error.Contains("412", StringComparison.Ordinal);
        foreach (var person in new[] { first, second })
        {
            await person.Page.GotoAsync("/schedules?name=shared");
            await ClickAsync(person, "Edit");
        }

        await second.Page.GetByLabel("Cron expression").FillAsync("45 5 1 1 *");
        await ClickAsync(second, "Save");
        await first.Page.Locator("#page dd", new() { HasText = "45 5 1 1 *" }).WaitForAsync(new() { State = WaitForSelectorState.Attached });
        await first.Page.GetByLabel("Reason (optional)").FillAsync("yearly count");
        await ClickAsync(first, "Save");

        await Assertions.Expect(first.Page.GetByText("Someone else changed this")).ToBeInViewportAsync(new() { Ratio = 1, Timeout = 90_000 });
        $"{(await api.GetFromJsonAsync<JsonNode>(address))!["cron"]}".ShouldBe("45 5 1 1 *");
        await PageQualityChecker.SaveScreenshotAsync(first.Page, "console-conflict-narrow");
        (await PageQualityChecker.FindAccessibilityViolationsAsync(first.Page, "'dialog'", "conflict")).ShouldBeEmpty();
        await first.Page.GotoAsync("about:blank");
        await second.Page.GotoAsync("about:blank");
        using var removed = await api.DeleteAsync(address);
    }

    [Fact]
    public async Task Schedule_ChangeInProd_ShowsTheTicketAsRequired()
    {
        var token = fixture.CreateTenantToken("needs-ticket", "ada", "admin", "operator");
        using var api = CreateClient(token);
        await ConsoleTestRunbooks.SaveRunbookAsync(
            api, "rb-flag", "title: Set a flag\nenvironments: [prod]\nsteps: [{name: Flag, command: [touch, flag], rollback: {command: [rm, flag]}}]");
        await using var person = await fixture.SignInWithTokenAsync(token);
        await person.Page.GotoAsync("/schedules");
        await ClickAsync(person, "Add schedule");
        await person.Page.GetByLabel("Name", new() { Exact = true }).FillAsync("flag");
        await person.Page.Locator("[data-runbook=rb-flag]").ClickAsync();
        await person.Page.GetByText("Without a ticket, the policy denies these runs").WaitForAsync();

        await ClickAsync(person, "Add");

        await person.Page.GetByText("is required, because these runs make changes").WaitForAsync();
        await Assertions.Expect(person.Page.GetByLabel("Ticket", new() { Exact = true })).ToBeFocusedAsync();
    }

    [Fact]
    public async Task Dialog_LeftAndOpenedAgain_KeepsAllButTheSecret_UntilItIsCancelled()
    {
        await using var admin = await fixture.SignInAsync("admin");
        var id = admin.Page.GetByLabel("ID", new() { Exact = true });
        var value = admin.Page.GetByLabel("Value", new() { Exact = true });
        await admin.NavigateAsync("/credentials");
        await ClickAsync(admin, "Add credential");
        await id.FillAsync("half-typed");
        await value.FillAsync("not-kept");

        await admin.NavigateAsync("/workers");
        await admin.NavigateAsync("/credentials");
        await ClickAsync(admin, "Add credential");

        await Assertions.Expect(id).ToHaveValueAsync("half-typed");
        await Assertions.Expect(value).ToHaveValueAsync("");
        await ClickAsync(admin, "Cancel");
        await ClickAsync(admin, "Add credential");
        await Assertions.Expect(id).ToHaveValueAsync("");
    }

    [Fact]
    public async Task Queue_ReloadedEditedAndDoubleClicked_SendsOneUnchangedRequestWithItsTicket()
    {
        await using var person = await fixture.SignInAsync("operator2");
        // Until dev is selected, the live preview can refuse the command.
        person.IsExpectedError = error => error.Contains("/api/v1/commands/preview", StringComparison.Ordinal);
        using var api = fixture.Installation.CreateClient("operator2");
        var page = person.Page;
        var command = page.GetByLabel("Command or query");
        await page.GotoAsync("/");
        await command.FillAsync("touch queued-once");
        await page.GetByLabel("Ticket", new() { Exact = true }).FillAsync("QUEUE-9");
        await page.GetByLabel("Reason", new() { Exact = true }).FillAsync("stays with the queue");
        await page.GetByLabel("Environment", new() { Exact = true }).SelectOptionAsync("dev");
        await ClickAsync(person, "Add to queue");
        await page.GetByText("1 command queued").WaitForAsync();

        await page.ReloadAsync();
        await ClickAsync(person, "Edit command 1");
        await command.FillAsync("touch mistake");
        await command.PressAsync("Escape");
        await page.GetByRole(AriaRole.Button, new() { Name = "Submit queue" }).DblClickAsync();

        await page.Locator(".block-output a").WaitForAsync();
        await page.GetByText("Sending…").WaitForAsync(new() { State = WaitForSelectorState.Detached });
        var run = (await api.GetFromJsonAsync<JsonNode>("/api/v1/executions?ticket_id=QUEUE-9"))!["items"]!.AsArray().ShouldHaveSingleItem()!;
        $"{run["title"]}: {run["origin"]!["reason"]}".ShouldBe("touch queued-once: stays with the queue");
        using var cancelled = await api.PostAsJsonAsync($"/api/v1/executions/{run["session_id"]}/cancel", new { reason = "The test has ended." });
    }

    [Fact]
    public async Task BreakGlass_DoubleClicked_MakesOneRequestThatCanBeWithdrawn()
    {
        await using var admin = await fixture.SignInWithTokenAsync(fixture.CreateTenantToken("glass-once", "ada", "admin"));
        var page = admin.Page;
        await page.GotoAsync("/break-glass");
        await page.GetByLabel("Ticket", new() { Exact = true }).FillAsync("INC-1");
        await page.GetByLabel("Reason", new() { Exact = true }).FillAsync("nobody answers");

        await page.GetByRole(AriaRole.Button, new() { Name = "Request access" }).DblClickAsync();
        await ClickAsync(admin, "Withdraw");
        await page.GetByRole(AriaRole.Dialog).GetByRole(AriaRole.Button, new() { Name = "Withdraw" }).ClickAsync();

        await page.GetByText("Withdrawn", new() { Exact = true }).WaitForAsync();
        (await page.Locator("[data-break-glass]").CountAsync()).ShouldBe(1);
    }

    [Fact]
    public async Task Cloud_EndpointUrlIsEdited_ItsDerivedEndpointFollows()
    {
        var token = fixture.CreateTenantToken("cloud-edit", "ada", "admin");
        using var api = CreateClient(token);
        var variables = new Dictionary<string, string> { ["AWS_ENDPOINT_URL"] = "https://old.invalid:9000" };
        var cloud = new { environment = "dev", provider = "aws", write_role = "arn:aws:iam::111122223333:role/write", variables };
        using var added = await api.PutAsJsonAsync("/api/v1/clouds/store", cloud);
        added.EnsureSuccessStatusCode();
        await using var admin = await fixture.SignInWithTokenAsync(token);
        await admin.Page.GotoAsync("/clouds/store");

        await ClickAsync(admin, "Edit");
        await admin.Page.GetByLabel("Variables").FillAsync("AWS_ENDPOINT_URL=https://new.invalid:9000");
        await ClickAsync(admin, "Save");

        await admin.Page.GetByRole(AriaRole.Region, new() { Name = "Details" }).GetByText("new.invalid:9000", new() { Exact = true }).WaitForAsync();
    }

    [Fact]
    public async Task Database_GroupsAreCleared_GetsTheDefault()
    {
        var token = fixture.CreateTenantToken("clear-groups", "ada", "admin");
        using var api = CreateClient(token);
        using var password = new ByteArrayContent("a password"u8.ToArray()) { Headers = { ContentType = new("application/octet-stream") } };
        using var stored = await api.PutAsync(new Uri("/api/v1/credentials/db-read?scope=dev", UriKind.Relative), password);
        var database = new { environment = "dev", url = "postgresql://db.invalid/shop", read_credential = "db-read", groups = "dba".Split() };
        using var added = await api.PutAsJsonAsync("/api/v1/databases/shop", database);
        added.EnsureSuccessStatusCode();
        await using var admin = await fixture.SignInWithTokenAsync(token);
        await admin.Page.GotoAsync("/databases/shop");

        await ClickAsync(admin, "Edit");
        await admin.Page.GetByLabel("Who can query it").FillAsync("");
        await SaveAsync(admin);

        (await api.GetFromJsonAsync<JsonNode>("/api/v1/databases/shop"))!["groups"]!.ToJsonString().ShouldBe("""["admin","operator"]""");
    }

    [Fact]
    public async Task Schedule_SwitchedToARunbookWithoutInputs_DropsTheOldInput()
    {
        var token = fixture.CreateTenantToken("drop-inputs", "ada", "admin", "operator");
        using var api = CreateClient(token);
        const string Common = "title: List\nenvironments: [dev]\n";
        await ConsoleTestRunbooks.SaveRunbookAsync(api, "rb-path", Common + "inputs: [{name: path}]\nsteps: [{command: [ls, '{{inputs.path}}']}]");
        await ConsoleTestRunbooks.SaveRunbookAsync(api, "rb-plain", Common + "steps: [{command: [ls]}]");
        using var added = await api.PutAsJsonAsync(
            "/api/v1/schedules/list", new { runbook_id = "rb-path", cron = "0 3 1 1 *", inputs = new { path = "/tmp" } });
        added.EnsureSuccessStatusCode();
        await using var person = await fixture.SignInWithTokenAsync(token);
        await person.Page.GotoAsync("/schedules?name=list");

        await ClickAsync(person, "Edit");
        await ClickAsync(person, "Change");
        await person.Page.Locator("[data-runbook=rb-plain]").ClickAsync();
        await SaveAsync(person);

        var saved = (await api.GetFromJsonAsync<JsonNode>("/api/v1/schedules/list"))!;
        $"{saved["runbook_id"]} {saved["inputs"]!.ToJsonString()}".ShouldBe("rb-plain {}");
    }

    private static async Task SaveAsync(BrowserUser person)
    {
        await ClickAsync(person, "Save");
        await person.Page.GetByRole(AriaRole.Dialog).WaitForAsync(new() { State = WaitForSelectorState.Detached });
    }

    private static Task ClickAsync(BrowserUser person, string button) =>
        person.Page.GetByRole(AriaRole.Button, new() { Name = button, Exact = true }).ClickAsync();

    private HttpClient CreateClient(string token)
    {
        var http = new HttpClient { BaseAddress = fixture.Address };
        http.DefaultRequestHeaders.Authorization = new("Bearer", token);
        return http;
    }
}
