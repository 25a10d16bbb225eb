using System.Net.Http.Json;
using Cavra.Actors.ConsoleTests.Browser;
using Microsoft.Playwright;

namespace Cavra.Actors.ConsoleTests.Pages;

/// <summary>Verifies that an investigation's document works as a notebook.</summary>
[Collection(ConsoleCollection.Name)]
public sealed class NotebookTests(ConsoleFixture fixture)
{
    private const string Markdown =
        "# Disk is full\n\n1. Choose the folder:\n\n   ```bash\n   folder=<folder>\n   ```\n\n2. Follow the log with `tail -f /var/log/app.log`.\n\n"
        + "## Look\n\n```console\n$ ls -d $folder/<folder>\n/data/data\n```\n";

    [Fact]
    public async Task Notebook_RunsEditsAndSkipsBlocks_AndShowsOutputBelowThem()
    {
        using var http = fixture.Installation.CreateClient();
        using var response = await http.PostAsJsonAsync(
            "/api/v1/investigations", new { ticket_id = "INC-NOTEBOOK", environment_profile = "dev-flex", page = Markdown, page_name = "disk.md" });
        var id = (await response.Content.ReadFromJsonAsync<JsonElement>()).GetProperty("investigation_id");
        await using var user = await fixture.SignInAsync("operator");
        var page = user.Page;
        await page.GotoAsync($"/investigations/{id}");
        ILocator GetBlock(int number) => page.GetByRole(AriaRole.Region, new() { Name = $"Block {number}" });
        ILocator GetButton(int number, string name) => GetBlock(number).GetByRole(AriaRole.Button, new() { Name = name }).First;

        await Assertions.Expect(GetButton(1, "Run")).ToBeDisabledAsync();
        await GetBlock(1).GetByLabel("<folder>").FillAsync("/usr");
        await GetButton(1, "Save values").ClickAsync();
        await Assertions.Expect(GetButton(1, "Run (read-only)")).ToBeDisabledAsync();
        await GetButton(1, "Use the worker’s sandbox").ClickAsync();
        await GetButton(1, "Run (read-only)").ClickAsync();
        await GetBlock(1).GetByText("Completed").WaitForAsync();
        await GetBlock(1).GetByText("in the worker’s sandbox").WaitForAsync();
        await GetBlock(2).GetByText("does not exit by itself").WaitForAsync();
        await GetButton(2, "Skip").ClickAsync();
        await GetBlock(3).GetByText("ls -d $folder//usr").WaitForAsync();
        await GetButton(3, "Edit").ClickAsync();
        await GetBlock(3).GetByLabel("Command", new() { Exact = true }).FillAsync("ls -d $folder/bin");
        await GetButton(3, "Run (read-only)").ClickAsync();

        await Assertions.Expect(GetBlock(3).GetByLabel("Output")).ToHaveTextAsync("/usr/bin");
        await page.GetByText("3 of 3 blocks done").WaitForAsync();
        (await page.Locator(".toasts").InnerTextAsync()).ShouldNotContain("INC-NOTEBOOK");
        (await PageQualityChecker.FindProblemsAsync(user, "console-notebook")).ShouldBeEmpty();
        await page.ReloadAsync();
        await Assertions.Expect(GetBlock(3).GetByLabel("Output")).ToHaveTextAsync("/usr/bin");
    }

    [Fact]
    public async Task Notebook_DeniedBlock_OneClickProposesItsEntry()
    {
        using var http = fixture.Installation.CreateClient();
        using var response = await http.PostAsJsonAsync(
            "/api/v1/investigations", new { ticket_id = "INC-UNLISTED", environment_profile = "staging-standard", page = "```bash\n/opt/shop/warm --all\n```\n" });
        var id = (await response.Content.ReadFromJsonAsync<JsonElement>()).GetProperty("investigation_id");
        await using var user = await fixture.SignInAsync("all_roles");
        await user.Page.GotoAsync($"/investigations/{id}");
        var block = user.Page.GetByRole(AriaRole.Region, new() { Name = "Block 1" });

        await block.GetByRole(AriaRole.Button, new() { Name = "Propose a policy entry" }).ClickAsync();

        await block.GetByText("programs: [\"/opt/shop/warm\"]").WaitForAsync();
        (await PageQualityChecker.FindProblemsAsync(user, "console-notebook-proposal")).ShouldBeEmpty();
        // Other tests expect no open proposal.
        var proposalId = (await block.GetByRole(AriaRole.Link).InnerTextAsync()).Split(' ')[^1];
        using var admin = fixture.Installation.CreateClient("admin");
        using var declined = await admin.PostAsJsonAsync($"/api/v1/policy/proposals/{proposalId}/decline", new { notes = "test" });
        declined.IsSuccessStatusCode.ShouldBeTrue();
    }
}
