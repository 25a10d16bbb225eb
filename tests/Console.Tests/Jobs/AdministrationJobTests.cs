using System.Net.Http.Json;
using Cavra.Actors.ConsoleTests.Browser;
using Microsoft.Playwright;

namespace Cavra.Actors.ConsoleTests.Jobs;

/// <summary>Counts the clicks that administration tasks take from the home page.</summary>
[Collection(ConsoleCollection.Name)]
public sealed class AdministrationJobTests(ConsoleFixture fixture)
{
    [Fact]
    public async Task DrainAWorker_TakesThreeClicks()
    {
        await using var person = await fixture.SignIn("admin");
        var clicks = await Clicks.Begin(person);

        await clicks.Link("Workers");
        await clicks.Button("Drain");
        await person.Page.Keyboard.TypeAsync("its disk is full");
        await clicks.Confirm("Drain");

        var back = person.Page.GetByRole(AriaRole.Button, new() { Name = "Stop draining" });
        await back.WaitForAsync();
        (await clicks.Count()).ShouldBe(3);
        await back.ClickAsync();
        await person.Page.Keyboard.TypeAsync("it has room again");
        await clicks.Confirm("Stop draining");
        await person.Page.GetByRole(AriaRole.Button, new() { Name = "Drain", Exact = true }).WaitForAsync();
    }

    [Fact]
    public async Task NewRunbook_TakesThreeClicks_AndTwoOfItsVersionsAreComparedInThree()
    {
        const string Yaml = """
            runbook_id: rb-written
            title: Written in the console
            owner: sre
            steps:
              - {name: Say, command: [/bin/echo, WORD], confidence_score: 0.99}
            """;
        await using var person = await fixture.SignIn("admin");
        person.Expected = complaint => complaint.Contains("/api/v1/runbooks/rb-", StringComparison.Ordinal);
        var clicks = await Clicks.Begin(person);

        await clicks.Link("Runbooks");
        await clicks.Link("New runbook");
        await person.Page.GetByLabel("Runbook source").FillAsync(Yaml.Replace("WORD", "first", StringComparison.Ordinal));
        await clicks.Button("Save new version");
        await person.Page.GetByRole(AriaRole.Heading, new() { Name = "Written in the console" }).WaitForAsync();
        (await clicks.Count()).ShouldBe(3);

        using var admin = fixture.Installation.Client("admin");
        await Samples.Put(admin, "rb-written", Yaml.Replace("WORD", "second", StringComparison.Ordinal));
        clicks = await Clicks.Begin(person);
        await clicks.Link("Runbooks");
        await clicks.Link("Written in the console");
        await person.Page.GetByRole(AriaRole.Tab, new() { Name = "Versions" }).ClickAsync();
        await person.Page.Locator(".added", new() { HasText = "second" }).WaitForAsync();
        (await clicks.Count()).ShouldBe(3);
    }

    [Fact]
    public async Task BreakGlass_TakesThreeClicks_AndThreeOfTheSecondAdministrator()
    {
        await using var first = await fixture.SignIn("admin");
        var clicks = await Clicks.Begin(first);
        await clicks.Link("Settings");
        await clicks.Link("Break-glass");
        await first.Page.GetByLabel("Ticket", new() { Exact = true }).FillAsync("INC-8001");
        await first.Page.GetByLabel("Reason", new() { Exact = true }).FillAsync("nobody else is awake");
        await clicks.Button("Request access");
        await first.Page.GetByText("Waiting for a second admin").WaitForAsync();
        (await clicks.Count()).ShouldBe(3);

        await using var second = await fixture.SignIn("admin2");
        clicks = await Clicks.Begin(second);
        await second.Page.GetByRole(AriaRole.Region, new() { Name = "Action required" })
            .GetByRole(AriaRole.Link, new() { Name = "INC-8001" }).ClickAsync();
        await clicks.Button("Confirm");
        await clicks.Confirm("Confirm");
        await second.Page.GetByText("Active", new() { Exact = true }).WaitForAsync();
        (await clicks.Count()).ShouldBe(3);
        await Review();
    }

    /// <summary>The clicks are Settings, the switch and the confirmation button.</summary>
    [Fact]
    public async Task SwitchAFeature_TakesThreeClicks()
    {
        await using var person = await fixture.SignIn("admin");
        var clicks = await Clicks.Begin(person);

        await clicks.Link("Settings");
        await Switch(person, isOn: true).ClickAsync();
        await person.Page.Keyboard.TypeAsync("a simpler page for now");
        await clicks.Confirm("Turn off");
        await Switch(person, isOn: false).WaitForAsync();
        (await clicks.Count()).ShouldBe(3);

        await Switch(person, isOn: false).ClickAsync();
        await person.Page.Keyboard.TypeAsync("back again");
        await clicks.Confirm("Turn on");
        await Switch(person, isOn: true).WaitForAsync();
    }

    private static ILocator Switch(Person person, bool isOn) =>
        person.Page.GetByRole(AriaRole.Switch, new() { Name = "Task workspace", Checked = isOn });

    // No other break-glass request can start until this one has been reviewed.
    private async Task Review()
    {
        using var auditor = fixture.Installation.Client("auditor");
        var all = await auditor.GetFromJsonAsync<JsonElement>("/api/v1/break-glass?limit=200");
        var glass = all.GetProperty("items").EnumerateArray().First(g => g.GetProperty("ticket_id").GetString() == "INC-8001");
        var id = glass.GetProperty("break_glass_id");
        using var closed = await auditor.PostAsJsonAsync($"/api/v1/break-glass/{id}/review", new { notes = "used for nothing" });
        closed.IsSuccessStatusCode.ShouldBeTrue(await closed.Content.ReadAsStringAsync());
    }
}
