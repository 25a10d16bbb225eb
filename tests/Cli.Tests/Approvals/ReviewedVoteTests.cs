using Cavra.Actors.Cli.Tests.StandIn;

namespace Cavra.Actors.Cli.Tests.Approvals;

/// <summary>A vote of <c>cavra approve</c> covers only what its voter saw or named.</summary>
public sealed class ReviewedVoteTests
{
    private const string Bound = """{"step_number":1,"approved":true,"approval_id":"appr-7-1","digest":"d1"}""";

    private const string Request = """
        "approval_id":"appr-7-1","digest":"d1","state":"pending","step_numbers":[1],"quorum":"1 of approver",
        "grant_scope":{"kind":"reads","summary":"reads by ann as root on web-1"},
        "grant_extension":{"kind":"reads","summary":"reads by ann and her AI agents as root on web-1"}
        """;

    [Theory]
    [InlineData("approve 7", "o\n", Bound)]
    [InlineData("approve 7 --step 1", "o\n", Bound)]
    [InlineData("approve 7 --only-command", "a\n", Bound)]
    [InlineData("approve 7", "\n", null)]
    [InlineData("approve 7 --for 2h", "", null)]
    public async Task Approve_AtATerminal_ShowsTheRequestAndVotesOnlyOnAnAnswer(string line, string input, string? vote)
    {
        await using var api = await StartApiAsync();
        using var cli = new CliTestHarness(api) { IsTerminal = true, CanPrompt = true, Input = input };

        await cli.RunAsync(line.Split(' '));

        cli.Out.ShouldContain("sudo ls /root");
        FindVote(api).ShouldBe(vote);
    }

    [Fact]
    public async Task Approve_AtATerminalWithoutEscapeSequences_StillAsks()
    {
        await using var api = await StartApiAsync();
        using var cli = new CliTestHarness(api) { IsPlainTerminal = true, CanPrompt = true };

        (await cli.RunAsync("approve", "7")).ShouldBe(2);

        FindVote(api).ShouldBeNull();
    }

    [Theory]
    [InlineData("approve 7", "1h", "reads by ann as root", 3600)]
    [InlineData("approve 7 --for 2h", "2h", "reads by ann as root", 7200)]
    [InlineData("approve 7 --extend-grant", "1h", "reads by ann and her AI agents", 3600)]
    public async Task Approve_AnswerGivesAGrant_TheQuestionStatesIt(string line, string period, string scope, int seconds)
    {
        await using var api = await StartApiAsync();
        using var cli = new CliTestHarness(api) { IsTerminal = true, CanPrompt = true, Input = "a\n" };

        (await cli.RunAsync(line.Split(' '))).ShouldBe(0, cli.Error);

        cli.Out.ShouldContain($"grants {period} of {scope}");
        cli.Error.ShouldContain($"grant {period} of reads");
        FindVote(api)!.ShouldContain($"\"grant_seconds\":{seconds}");
    }

    [Theory]
    [InlineData(false, "approve 7", false)]
    [InlineData(false, "approve 7 --for 1h", true)]
    [InlineData(false, "approve 7 --extend-grant --for 1h", true)]
    [InlineData(true, "approve 7 --approval-id appr-7-1", false)]
    [InlineData(true, "approve 7 --digest d1", false)]
    [InlineData(true, "approve 7 --digest d1 --for 1h", true)]
    public async Task Approve_WithoutAQuestion_GrantsReadsOnlyForANamedPeriod(bool isTerminal, string line, bool grants)
    {
        await using var api = await StartApiAsync();
        using var cli = new CliTestHarness(api) { IsTerminal = isTerminal, CanPrompt = isTerminal };

        (await cli.RunAsync(line.Split(' '))).ShouldBe(0, cli.Error);

        FindVote(api)!.Contains("grant_seconds", StringComparison.Ordinal).ShouldBe(grants);
    }

    [Fact]
    public async Task Approve_ScriptExtendsReadsWithoutAPeriod_DoesNotVote()
    {
        await using var api = await StartApiAsync();
        using var cli = new CliTestHarness(api);

        (await cli.RunAsync("approve", "7", "--extend-grant")).ShouldBe(2);

        cli.Error.ShouldContain("--for");
        FindVote(api).ShouldBeNull();
    }

    [Fact]
    public async Task Approve_OwnRequestAtATerminal_FailsWithoutAQuestion()
    {
        await using var api = await StartApiAsync(isEligible: false);
        using var cli = new CliTestHarness(api) { IsTerminal = true, CanPrompt = true, Input = "a\n" };

        (await cli.RunAsync("approve", "7")).ShouldBe(1);

        cli.Error.ShouldContain("self_approval");
        FindVote(api).ShouldBeNull();
    }

    [Theory]
    [InlineData("approvals 7", true, true)]
    [InlineData("approvals 7", false, false)]
    [InlineData("run show 7", true, false)]
    public async Task Hint_NamesTheRequest_OnlyForAnApproverWhoWasShownIt(string line, bool isEligible, bool namesRequest)
    {
        await using var api = await StartApiAsync(isEligible);
        using var cli = new CliTestHarness(api);

        (await cli.RunAsync(line.Split(' '))).ShouldBe(0, cli.Error);

        cli.Out.ShouldContain("approve 7");
        cli.Out.Contains("--approval-id appr-7-1", StringComparison.Ordinal).ShouldBe(namesRequest);
    }

    private static string? FindVote(StandInApi api) => api.Requests.SingleOrDefault(request => request.Method == "POST")?.Body;

    private static async Task<StandInApi> StartApiAsync(bool isEligible = true)
    {
        var eligibility = isEligible ? "\"eligible\":true" : "\"eligible\":false,\"ineligible_reason\":\"self_approval\"";
        return (await StandInApi.StartAsync())
            .AddResponse("GET /api/v1/executions/7", ApiResponseSamples.BuildSession("waiting_for_approval", approvals: $"[{{{Request}}}]"))
            .AddResponse("GET /api/v1/approvals", $$"""{"items":[{"session_id":7,"commands":["sudo ls /root"],{{eligibility}},{{Request}}}]}""")
            .AddResponse("POST /api/v1/executions/7/approve", ApiResponseSamples.BuildSession("executing"));
    }
}
