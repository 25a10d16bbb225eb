using Cavra.Actors.Cli.Tests.StandIn;

namespace Cavra.Actors.Cli.Tests.Runs;

public sealed class RunCommentCommandTests
{
    private const string CommentsPath = "/api/v1/executions/17/comments";
    private const string CommentJson = """
        {"comment_id":"cmt-1","session_id":17,"author":"ann","created_at":"2026-01-02T03:04:05Z","text":"full\u001b[2J again","withdrawn_at":null}
        """;

    [Fact]
    public async Task RunComment_WithText_PostsComment()
    {
        await using var api = (await StandInApi.StartAsync()).AddResponse("POST " + CommentsPath, CommentJson, 201);
        using var cli = new CliTestHarness(api);

        (await cli.RunAsync("run", "comment", "17", "full again")).ShouldBe(0, cli.Error);

        api.GetSingleRequest("POST", CommentsPath).Body.ShouldBe("""{"text":"full again"}""");
        cli.Out.ShouldContain("cmt-1");
        cli.Out.ShouldNotContain("\u001b", Case.Sensitive, "what people write is harmless on a terminal");
    }

    [Fact]
    public async Task RunComment_WithoutText_ListsComments()
    {
        await using var api = (await StandInApi.StartAsync()).AddResponse("GET " + CommentsPath, $$"""{"items":[{{CommentJson}}],"next_cursor":null}""");
        using var cli = new CliTestHarness(api);

        (await cli.RunAsync("run", "comment", "17")).ShouldBe(0, cli.Error);

        cli.Out.ShouldContain("ann");
        cli.Out.ShouldContain("again");
    }

    [Fact]
    public async Task RunComment_Withdraw_DeletesComment()
    {
        await using var api = (await StandInApi.StartAsync()).AddResponse("DELETE " + CommentsPath + "/cmt-1", CommentJson);
        using var cli = new CliTestHarness(api);

        (await cli.RunAsync("run", "comment", "17", "--withdraw", "cmt-1")).ShouldBe(0, cli.Error);
        (await cli.RunAsync("run", "comment", "17", "text", "--withdraw", "cmt-1")).ShouldNotBe(0, "one of them only");

        api.GetSingleRequest("DELETE", CommentsPath + "/cmt-1");
    }
}
