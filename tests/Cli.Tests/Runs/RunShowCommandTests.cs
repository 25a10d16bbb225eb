using Cavra.Actors.Cli.Tests.StandIn;

namespace Cavra.Actors.Cli.Tests.Runs;

/// <summary>Verifies that <c>cavra run show</c> states the authority for an approval that did not come from the usual quorum.</summary>
public sealed class RunShowCommandTests
{
    [Theory]
    [InlineData("""{"by":"ada","approved":true,"break_glass":"bg-7","held":["admin"]}""", "ada approved using break-glass access bg-7 (normally requires 1 of on-call(payments))")]
    [InlineData("""{"by":"ada","approved":true,"held":["on-call(payments)"]}""", "ada approved on call for payments")]
    public async Task RunShow_BreakGlassOrOnCallVote_PrintsAuthority(string vote, string expected) => (await GetShowOutputAsync($$"""
        {"session_id":7,"state":"completed","steps":[],
         "approvals":[{"approval_id":"a-1","step_numbers":[1],"state":"approved","quorum":"1 of on-call(payments)","votes":[{{vote}}]}]}
        """)).ShouldContain(expected);

    [Fact]
    public async Task RunShow_EmergencyChange_IsNotLabeledBreakGlass()
    {
        var output = await GetShowOutputAsync("""{"session_id":7,"state":"completed","break_glass":"em-7","steps":[],"approvals":[]}""");

        output.ShouldContain("approval bypassed: emergency change em-7");
        output.ShouldNotContain("break-glass");
    }

    [Theory]
    [InlineData("""{"state":"executing","waits_for_lock":true}""", "state +running \\(blocked\\)\n")]
    [InlineData("""{"state":"cancelled","reason":"cancelled_by_operator","stopped_by":"ada"}""", "state +cancelled by ada\n")]
    [InlineData("""{"state":"rollback","reason":"rolled_back"}""", "state +rolling back\n")]
    [InlineData("""{"state":"failed","reason":"rolled_back","steps":[{"step_number":1}]}""", "state +rolled back\n")]
    [InlineData("""{"state":"failed","reason":"rolled_back","steps":[{"step_number":1,"reason":"exit_code"}]}""",
        "state +failed \\(rolled back\\)\n")]
    [InlineData("""{"state":"paused","steps":[{"step_number":1,"state":"pending","hosts":[{"state":"succeeded"}]}]}""", "partly done")]
    public async Task RunShow_State_MatchesConsole(string run, string pattern) => (await GetShowOutputAsync(run)).ShouldMatch(pattern);

    private static async Task<string> GetShowOutputAsync(string sessionJson)
    {
        await using var api = (await StandInApi.StartAsync()).AddResponse("GET /api/v1/executions/7", sessionJson);
        using var cli = new CliTestHarness(api);
        (await cli.RunAsync("run", "show", "7")).ShouldBe(0, cli.Error);
        return cli.Out;
    }
}
