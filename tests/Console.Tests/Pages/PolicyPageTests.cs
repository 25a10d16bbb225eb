using Cavra.Actors.ConsoleTests.Browser;
using Microsoft.Playwright;

namespace Cavra.Actors.ConsoleTests.Pages;

/// <summary>Tests the policy page: one admin edits the policy and sees the effects, and a second admin activates it.</summary>
[Collection(ConsoleCollection.Name)]
public sealed class PolicyPageTests(ConsoleFixture fixture)
{
    [Fact]
    public async Task PolicyPage_AdminChoosesPreset_SeesWhatItMeans()
    {
        await using var admin = await fixture.SignInAsync("admin");
        var page = admin.Page;
        await page.GotoAsync("/policy");
        await page.GetByRole(AriaRole.Region, new() { Name = "prod-critical" }).GetByText("Denied: one command per step").WaitForAsync();
        await page.GetByRole(AriaRole.Region, new() { Name = "prod-standard" }).GetByText("Allowed", new() { Exact = true }).WaitForAsync();
        var team = page.GetByRole(AriaRole.Region, new() { Name = "team preset" });
        await team.GetByText("One approval covers a whole run.").WaitForAsync();

        // Stop at the confirmation, so that the rules stay the same for other tests.
        await team.GetByRole(AriaRole.Button).ClickAsync();

        await page.GetByRole(AriaRole.Dialog).GetByText("the team preset?").WaitForAsync();
    }

    [Fact]
    public async Task PolicyPage_AdminProposesChange_SecondAdminCanAccept()
    {
        await using var admin = await fixture.SignInAsync("admin");
        var page = admin.Page;
        await page.GotoAsync("/policy");
        await page.GetByRole(AriaRole.Region, new() { Name = "prod-critical" }).GetByText("2 approvers").WaitForAsync();
        await page.GetByRole(AriaRole.Tab, new() { Name = "Edit" }).ClickAsync();
        var editor = page.GetByRole(AriaRole.Textbox, new() { Name = "Policy", Exact = true });
        var propose = page.GetByRole(AriaRole.Button, new() { Name = "Propose change" });
        await Assertions.Expect(propose).ToBeDisabledAsync();

        await editor.PressAsync("Control+End");
        await page.Keyboard.TypeAsync("requir");
        await page.GetByRole(AriaRole.Option, new() { Name = "requirements" }).First.ClickAsync();
        await page.Keyboard.InsertTextAsync("[{id: a, when: enviroment == 'prod', deny: No}]");
        await editor.Locator(".cm-lintRange-error").First.WaitForAsync();
        await page.GetByText("Did you mean environment?").WaitForAsync();
        await Assertions.Expect(propose).ToBeDisabledAsync();

        // Add only a comment, so that the rules stay the same for other tests.
        await page.GetByRole(AriaRole.Button, new() { Name = "Discard" }).ClickAsync();
        await editor.ClickAsync();
        await editor.PressAsync("Control+End");
        // Inserting several lines must not change other lines.
        await page.Keyboard.InsertTextAsync("\n# reviewed for the auditors\n");
        await page.GetByText("This change would not have affected any of these runs.").WaitForAsync();
        await propose.ClickAsync();
        var dialog = page.GetByRole(AriaRole.Dialog);
        await dialog.GetByRole(AriaRole.Textbox).FillAsync("the auditors ask for it");
        await dialog.GetByRole(AriaRole.Button, new() { Name = "Propose", Exact = true }).ClickAsync();
        var proposals = page.GetByRole(AriaRole.Region, new() { Name = "Proposed changes" });
        await proposals.GetByText("by you").WaitForAsync();
        await proposals.GetByRole(AriaRole.Button, new() { Name = "Show changes" }).ClickAsync();
        (await proposals.GetByRole(AriaRole.Button, new() { Name = "Accept" }).CountAsync()).ShouldBe(0);

        await using var second = await fixture.SignInAsync("admin2");
        await second.Page.GotoAsync("/");
        await second.Page.Locator("#page").GetByRole(AriaRole.Link, new() { Name = "Policy", Exact = true }).ClickAsync();
        await second.Page.GetByRole(AriaRole.Button, new() { Name = "Show changes" }).ClickAsync();
        await second.Page.GetByRole(AriaRole.Region, new() { Name = "Changes", Exact = true }).GetByText("# reviewed for the auditors").WaitForAsync();
        await second.Page.GetByRole(AriaRole.Button, new() { Name = "Accept" }).ClickAsync();
        await second.Page.GetByRole(AriaRole.Dialog).GetByRole(AriaRole.Button, new() { Name = "Accept" }).ClickAsync();

        await second.Page.GetByText("proposed by admin and accepted by admin2").WaitForAsync();
        await page.GetByText("proposed by admin and accepted by admin2").WaitForAsync();
    }
}
