using Cavra.Actors.Cli.Tests.StandIn;

namespace Cavra.Actors.Cli.Tests.Runs;

public sealed class UndoQuestionTests
{
    private const string Offer = """
        {"undone":["sed -i s/1/2/ app.conf"],"not_undone":[],"changes":[
          {"session_id":5,"name":"sed -i s/1/2/ app.conf","targets":["web-1"],"is_selected":true,"selection_id":"5/1","changed_at":"2027-01-02T10:00:00Z"},
          {"session_id":5,"name":"./check","targets":["web-1"],"is_selected":false,"detail":"it has no automatic undo"},
          {"session_id":5,"name":"cp a a.bak","targets":["web-1"],"is_selected":false,"detail":"a copy","selection_id":"5/3"}]}
        """;

    [Theory]
    [InlineData(true, "\n", "[]", null)]
    [InlineData(true, "1 2\n\n", """["5/3"]""", """["5/1"]""")]
    [InlineData(true, "all\n\n", """["5/3"]""", null)]
    [InlineData(false, "all\n", null, null)]
    public async Task UndoAll_OnlyAPersonChangesTheSelection(bool isTerminal, string input, string? added, string? leftOut)
    {
        await using var api = (await StandInApi.StartAsync())
            .AddResponse("POST /api/v1/executions/undo/preview", Offer)
            .AddResponse("POST /api/v1/executions/undo", """{"session_id":7,"state":"completed"}""");
        using var cli = new CliTestHarness(api) { IsTerminal = isTerminal, CanPrompt = isTerminal, Input = input };

        (await cli.RunAsync("run", "undo", "--all", "FIX-1")).ShouldBe(0, cli.Error);

        var body = JsonElement.Parse(api.Requests.Last(request => request.Body.Contains("FIX-1", StringComparison.Ordinal)).Body);
        (body.TryGetProperty("also_undo", out var selected) ? selected.GetRawText() : null).ShouldBe(added);
        (body.TryGetProperty("leave_out", out var kept) ? kept.GetRawText() : null).ShouldBe(leftOut);
    }

    [Theory]
    [InlineData("true", "also_undo", "[]")]
    [InlineData("false", "session_ids", "[5]")]
    public async Task UndoAll_ScriptWhoseChangesAreAllWithheld_RequestsTheirUndoWithAWarning(string isSelected, string field, string expected)
    {
        await using var api = (await StandInApi.StartAsync())
            .AddResponse("POST /api/v1/executions/undo", """{"code":"nothing_to_undo","detail":"No changes are left for this undo."}""", 409)
            .AddResponse("POST /api/v1/executions/undo/preview", Offer.Replace("true", isSelected, StringComparison.Ordinal))
            .AddResponse("POST /api/v1/executions/undo", """{"session_id":7,"state":"completed"}""");
        using var cli = new CliTestHarness(api);

        (await cli.RunAsync("run", "undo", "--all", "FIX-1")).ShouldBe(0, cli.Error);

        var body = JsonElement.Parse(api.Requests.Last(request => request.Body.Contains("FIX-1", StringComparison.Ordinal)).Body);
        body.GetProperty(field).GetRawText().ShouldBe(expected);
        cli.Error.ShouldContain("cannot be undone");
    }
}
