using System.Text.Json.Nodes;
using Cavra.Actors.ApiHost.Tests.Support;

namespace Cavra.Actors.ApiHost.Tests.Agents;

/// <summary>
/// Tests that the server redacts worker output again before storing it, so that a faulty or third-party worker cannot put tokens into the
/// journal.
/// </summary>
[Collection(ApiCollection.Name)]
public sealed class SecondRedactionTests(ApiFixture fixture)
{
    private const string GitHub = "ghp_0123456789abcdefghijklmnopqrstuvwxyz";
    private const string Amazon = "AKIAIOSFODNN7EXAMPLE";

    [Fact]
    public async Task I7_TokensFromAWorker_AreNeverStored_AlsoSplitOverFrames()
    {
        var tenant = fixture.NewTenant();
        await tenant.HarmlessRunbook();
        await using var worker = await tenant.Worker();
        var id = await tenant.Start("rb-harmless");
        await worker.TakeAssignment();
        var command = await worker.Next("session.command");
        await worker.Start(command);
        await worker.Send(
            TestWorker.Output(command, 1, $"one {Amazon}, two {GitHub[..17]}"),
            TestWorker.Output(command, 2, $"in between {GitHub[..5]}", "stderr"),
            TestWorker.Output(command, 3, $"{GitHub[17..]} three\n"),
            TestWorker.Output(command, 4, $"{GitHub[5..]} err\n", "stderr"));
        var result = TestWorker.Result(command, status: "failed", exitCode: 1, lastStreamSeq: 4);
        result["detail"] = $"it said {Amazon}";
        result["redactions"] = new JsonArray(new JsonObject { ["rule"] = "value:cred-1", ["count"] = 2 });
        await worker.Send(result);
        await tenant.Viewer.Until(id, "failed");
        var events = (await tenant.Viewer.Get($"/api/v1/executions/{id}/events?since=0&limit=1000")).Text;
        var session = (await tenant.Viewer.Get($"/api/v1/executions/{id}")).Text;
        foreach (var text in new[] { events, session })
        {
            text.ShouldNotContain(Amazon);
            text.ShouldNotContain(GitHub[4..17]);
            text.ShouldNotContain(GitHub[17..]);
            text.ShouldNotContain(GitHub[5..]);
        }

        events.ShouldContain("one ***, two ***");
        events.ShouldContain("it said ***");
        // The worker's own redaction counts are recorded as evidence in the step's final event.
        events.ShouldContain("\"redactions\":[{\"rule\":\"value:cred-1\",\"count\":2}]");
    }

    [Fact]
    public async Task E05_ControlSequencesAndForgedRecords_AreStoredAsTheyCame()
    {
        const string text =
            "\u001b[31mred\u001b[0m\u001b]0;title\u0007\rover\r\n{\"level\":\"info\",\"msg\":\"forged\"}\r\n\u202eabc ::set-env name=X::y {\"type\":\"session.result\"} http://127.0.0.1:80";
        var tenant = fixture.NewTenant();
        await tenant.HarmlessRunbook();
        await using var worker = await tenant.Worker();
        var id = await tenant.Start("rb-harmless");
        await worker.TakeAssignment();
        var command = await worker.Next("session.command");
        await worker.Start(command);
        await worker.Send(TestWorker.Output(command, 1, text));
        await worker.Finish(command, lastStreamSeq: 1);
        (await tenant.Viewer.Until(id, "completed")).GetProperty("outputs").GetProperty("1").GetProperty("stdout_tail").GetString().ShouldBe(text);
    }
}
