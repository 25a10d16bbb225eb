using System.Text.Json.Nodes;

namespace Cavra.Actors.SystemTests.Databases;

/// <summary>Who sees the rows of a preview, in a database whose queries need approval.</summary>
public sealed partial class RowChangeSystemTests
{
    [Fact]
    public async Task Preview_WithoutAnApproval_ShowsItsRequesterOnlyCounts()
    {
        var submitted = await RunAsync("sql", _name, Upgrade, "-t", _name, "--detach");
        await WaitForApprovalAsync((long)JsonNode.Parse(await RunAsync("run", "show", _name, "-o", "json"))!["session_id"]!);

        submitted.ShouldNotContain(Planted);
        (await RunAsync("run", "result", _name, "--as", "approver")).ShouldContain(Planted);
        await AssertWithheldAsync();
        await RunAsync("reject", _name, "--comment", "no");
        await AssertWithheldAsync();
        await RunAsync("run", "cancel", _name, "--reason", "test");
        await AssertWithheldAsync();

        await RunAsync("db", "edit", _name, "--auto-approve-reads");
        (await RunAsync("run", "result", _name)).ShouldContain(Planted);

        async Task AssertWithheldAsync()
        {
            var result = await RunAsync("run", "result", _name);
            result.ShouldContain("public.accounts");
            (result + await RunAsync("run", "show", _name) + await RunAsync("approvals", _name, "--as", "operator")).ShouldNotContain(Planted);
        }
    }

    [Fact]
    public async Task FailedPreview_ShowsItsRequesterAMistakeButNoValue()
    {
        var cast = await fixture.RunFailingAsync("sql", _name, "UPDATE accounts SET id = plan::int WHERE id = 1", "-t", _name);
        var typo = await fixture.RunFailingAsync("sql", _name, "UPDATE accounts SET plann = 'pro' WHERE id = 1", "-t", _name);

        cast.ShouldContain("an invalid value");
        cast.ShouldNotContain(Planted);
        typo.ShouldContain("\"plann\"");
    }
}
