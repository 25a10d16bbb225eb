using System.Net.Http.Headers;
using System.Net.Http.Json;
using Cavra.Actors.ConsoleTests.Browser;
using Microsoft.Playwright;

namespace Cavra.Actors.ConsoleTests.Jobs;

/// <summary>Counts the clicks that administration tasks take from the home page.</summary>
[Collection(ConsoleCollection.Name)]
public sealed class AdministrationClickCountTests(ConsoleFixture fixture)
{
    [Fact]
    public async Task DrainWorker_FromHome_TakesThreeClicks()
    {
        await using var person = await fixture.SignInAsync("admin");
        var clicks = await ClickCounter.StartAtHomePageAsync(person);

        await clicks.ClickLinkAsync("Workers");
        await clicks.ClickButtonAsync("Drain");
        await person.Page.Keyboard.TypeAsync("its disk is full");
        try
        {
            await clicks.ConfirmDialogAsync("Drain");

            var undrainButton = person.Page.GetByRole(AriaRole.Button, new() { Name = "Stop draining" });
            await undrainButton.WaitForAsync();
            (await clicks.GetCountAsync()).ShouldBe(3);
            await undrainButton.ClickAsync();
            await person.Page.GetByRole(AriaRole.Dialog).GetByRole(AriaRole.Textbox).FillAsync("it has room again");
            await clicks.ConfirmDialogAsync("Stop draining");
            await person.Page.GetByRole(AriaRole.Button, new() { Name = "Drain", Exact = true }).WaitForAsync();
        }
        finally
        {
            // Without the shared worker, every later test would wait for its timeout.
            using var admin = fixture.Installation.CreateClient("admin");
            using var response = await admin.PostAsJsonAsync("/api/v1/workers/local-1/undrain", new { reason = "the test has ended" });
        }
    }

    [Fact]
    public async Task CreateRunbookAndCompareVersions_TakeThreeClicksEach()
    {
        const string Yaml = """
            runbook_id: rb-written
            title: Written in the console
            owner: sre
            steps:
              - {name: Say, command: [/bin/echo, WORD], confidence_score: 0.99}
            """;
        // Other tests can fill the first page of the shared tenant's runbook list.
        var token = fixture.CreateTenantToken("authors", "ada", "admin");
        await using var person = await fixture.SignInWithTokenAsync(token);
        person.IsExpectedError = error => error.Contains("/api/v1/runbooks/rb-", StringComparison.Ordinal);
        var clicks = await ClickCounter.StartAtHomePageAsync(person);

        await clicks.ClickLinkAsync("Runbooks");
        await clicks.ClickLinkAsync("New runbook");
        await person.Page.GetByLabel("Runbook source").SetEditorTextAsync(Yaml.Replace("WORD", "first", StringComparison.Ordinal));
        await clicks.ClickButtonAsync("Save new version");
        await person.Page.GetByRole(AriaRole.Heading, new() { Name = "Written in the console" }).WaitForAsync();
        (await clicks.GetCountAsync()).ShouldBe(3);

        using var admin = new HttpClient { BaseAddress = fixture.Address };
        admin.DefaultRequestHeaders.Authorization = new AuthenticationHeaderValue("Bearer", token);
        await ConsoleTestRunbooks.SaveRunbookAsync(admin, "rb-written", Yaml.Replace("WORD", "second", StringComparison.Ordinal));
        clicks = await ClickCounter.StartAtHomePageAsync(person);
        await clicks.ClickLinkAsync("Runbooks");
        await clicks.ClickLinkAsync("Written in the console");
        await person.Page.GetByRole(AriaRole.Tab, new() { Name = "Versions" }).ClickAsync();
        await person.Page.Locator(".added", new() { HasText = "second" }).WaitForAsync();
        (await clicks.GetCountAsync()).ShouldBe(3);
    }

    [Fact]
    public async Task BreakGlass_RequestAndConfirm_TakeThreeClicksEach()
    {
        await using var first = await fixture.SignInAsync("admin");
        var clicks = await ClickCounter.StartAtHomePageAsync(first);
        await clicks.ClickLinkAsync("Settings");
        await clicks.ClickLinkAsync("Break-glass");
        await first.Page.GetByLabel("Ticket", new() { Exact = true }).FillAsync("INC-8001");
        await first.Page.GetByLabel("Reason", new() { Exact = true }).FillAsync("nobody else is awake");
        await clicks.ClickButtonAsync("Request access");
        await first.Page.GetByText("Waiting for a second admin").WaitForAsync();
        (await clicks.GetCountAsync()).ShouldBe(3);

        await using var second = await fixture.SignInAsync("admin2");
        clicks = await ClickCounter.StartAtHomePageAsync(second);
        await second.Page.GetByRole(AriaRole.Region, new() { Name = "Action required" })
            .GetByRole(AriaRole.Link, new() { Name = "INC-8001" }).ClickAsync();
        await clicks.ClickButtonAsync("Confirm");
        await clicks.ConfirmDialogAsync("Confirm");
        await second.Page.GetByText("Active", new() { Exact = true }).WaitForAsync();
        (await clicks.GetCountAsync()).ShouldBe(3);
        await ReviewBreakGlassAsync();
    }

    /// <summary>The clicks are Settings, Advanced, the switch and the confirmation button.</summary>
    [Fact]
    public async Task ToggleFeatureFlag_FromHome_TakesFourClicks()
    {
        await using var person = await fixture.SignInAsync("admin");
        var clicks = await ClickCounter.StartAtHomePageAsync(person);

        await clicks.ClickLinkAsync("Settings");
        await clicks.ClickLinkAsync("Advanced");
        await GetFeatureSwitch(person, isOn: true).ClickAsync();
        await person.Page.Keyboard.TypeAsync("a simpler page for now");
        await clicks.ConfirmDialogAsync("Turn off");
        await GetFeatureSwitch(person, isOn: false).WaitForAsync();
        (await clicks.GetCountAsync()).ShouldBe(4);

        await GetFeatureSwitch(person, isOn: false).ClickAsync();
        await person.Page.Keyboard.TypeAsync("back again");
        await clicks.ConfirmDialogAsync("Turn on");
        await GetFeatureSwitch(person, isOn: true).WaitForAsync();
    }

    private static ILocator GetFeatureSwitch(BrowserUser person, bool isOn) =>
        person.Page.GetByRole(AriaRole.Switch, new() { Name = "Task workspace", Checked = isOn });

    // No other break-glass request can start until this one has been reviewed.
    private async Task ReviewBreakGlassAsync()
    {
        using var auditor = fixture.Installation.CreateClient("auditor");
        var page = await auditor.GetFromJsonAsync<JsonElement>("/api/v1/break-glass?limit=200");
        var breakGlass = page.GetProperty("items").EnumerateArray().First(g => g.GetProperty("ticket_id").GetString() == "INC-8001");
        var id = breakGlass.GetProperty("break_glass_id");
        using var closed = await auditor.PostAsJsonAsync($"/api/v1/break-glass/{id}/review", new { notes = "used for nothing" });
        closed.IsSuccessStatusCode.ShouldBeTrue(await closed.Content.ReadAsStringAsync());
    }
}
