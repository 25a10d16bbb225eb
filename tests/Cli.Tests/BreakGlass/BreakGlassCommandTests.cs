using Cavra.Actors.Cli.Tests.StandIn;

namespace Cavra.Actors.Cli.Tests.BreakGlass;

public sealed class BreakGlassCommandTests
{
    private const string BreakGlassJson = """
        {"break_glass_id":"bg-1","state":"active","ticket_id":"INC-1","reason":"nobody is there","requested_by":"admin","confirmed_by":"admin2","expires_at":"2026-01-02T03:04:05.678Z",
         "review_due_at":"2026-01-03T03:04:05.678Z"}
        """;

    [Fact]
    public async Task BreakGlassSubcommands_SendExpectedRequests()
    {
        await using var api = (await StandInApi.StartAsync())
            .AddResponse("POST /api/v1/break-glass", BreakGlassJson, 201)
            .AddResponse("POST /api/v1/break-glass/bg-1/confirm", BreakGlassJson)
            .AddResponse("POST /api/v1/break-glass/bg-1/review", BreakGlassJson)
            .AddResponse("GET /api/v1/break-glass", $$"""{"items":[{{BreakGlassJson}}],"next_cursor":null}""");
        using var cli = new CliTestHarness(api);

        (await cli.RunAsync("break-glass", "request", "--ticket", "INC-1", "--reason", "nobody is there", "--hours", "2")).ShouldBe(0, cli.Error);
        (await cli.RunAsync("break-glass", "confirm", "bg-1")).ShouldBe(0, cli.Error);
        (await cli.RunAsync("break-glass", "review", "bg-1", "--notes", "seen")).ShouldBe(0, cli.Error);
        (await cli.RunAsync("break-glass", "list")).ShouldBe(0, cli.Error);

        api.Requests.Select(r => $"{r.Method} {r.Path} {r.Body}".TrimEnd()).ShouldBe(
        [
            """POST /api/v1/break-glass {"ticket_id":"INC-1","reason":"nobody is there","hours":2}""",
            "POST /api/v1/break-glass/bg-1/confirm {}",
            """POST /api/v1/break-glass/bg-1/review {"notes":"seen"}""",
            "GET /api/v1/break-glass?limit=200",
        ]);
        cli.Out.ShouldContain("INC-1");
        (await cli.RunAsync("break-glass", "request", "--ticket", "INC-1")).ShouldBe(2, "why is not optional");
    }
}
