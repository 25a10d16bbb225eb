using System.Text.Json.Nodes;
using Cavra.Actors.ApiHost.Tests.Support;

namespace Cavra.Actors.ApiHost.Tests.Agents;

/// <summary>
/// Tests that the server redacts worker output again before storing it, so that a faulty or third-party worker cannot put tokens into the
/// journal.
/// </summary>
[Collection(ApiCollection.Name)]
public sealed class ServerSideRedactionTests(ApiFixture fixture)
{
    private const string GitHubToken = "ghp_0123456789abcdefghijklmnopqrstuvwxyz";
    private const string AwsAccessKey = "AKIAIOSFODNN7EXAMPLE";

    [Fact]
    public async Task I7_WorkerOutput_TokensWholeOrSplitAcrossFrames_AreNeverStored()
    {
        var tenant = fixture.CreateTenant();
        await tenant.SaveHarmlessRunbookAsync();
        await using var worker = await tenant.ConnectWorkerAsync();
        var id = await tenant.StartSessionAsync("rb-harmless");
        await worker.AcceptNextAssignmentAsync();
        var command = await worker.ReceiveFrameAsync("session.command");
        await worker.SendStepStartedAsync(command);
        await worker.SendFramesAsync(
            TestWorker.CreateOutputFrame(command, 1, $"one {AwsAccessKey}, two {GitHubToken[..17]}"),
            TestWorker.CreateOutputFrame(command, 2, $"in between {GitHubToken[..5]}", "stderr"),
            TestWorker.CreateOutputFrame(command, 3, $"{GitHubToken[17..]} three\n"),
            TestWorker.CreateOutputFrame(command, 4, $"{GitHubToken[5..]} err\n", "stderr"));
        var result = TestWorker.CreateResultFrame(command, status: "failed", exitCode: 1, lastStreamSeq: 4);
        result["detail"] = $"it said {AwsAccessKey}";
        result["redactions"] = new JsonArray(new JsonObject { ["rule"] = "value:cred-1", ["count"] = 2 });
        await worker.SendFramesAsync(result);
        await tenant.Viewer.WaitForStateAsync(id, "failed");
        var events = (await tenant.Viewer.GetAsync($"/api/v1/executions/{id}/events?since=0&limit=1000")).Text;
        var session = (await tenant.Viewer.GetAsync($"/api/v1/executions/{id}")).Text;
        foreach (var text in new[] { events, session })
        {
            text.ShouldNotContain(AwsAccessKey);
            text.ShouldNotContain(GitHubToken[4..17]);
            text.ShouldNotContain(GitHubToken[17..]);
            text.ShouldNotContain(GitHubToken[5..]);
        }

        events.ShouldContain("one ***, two ***");
        events.ShouldContain("it said ***");
        // The worker's own redaction counts are recorded as evidence in the step's final event.
        events.ShouldContain("\"redactions\":[{\"rule\":\"value:cred-1\",\"count\":2}]");
    }

    [Fact]
    public async Task E05_WorkerOutput_ControlSequencesAndForgedRecords_AreStoredVerbatim()
    {
        const string text =
            "\u001b[31mred\u001b[0m\u001b]0;title\u0007\rover\r\n{\"level\":\"info\",\"msg\":\"forged\"}\r\n\u202eabc ::set-env name=X::y {\"type\":\"session.result\"} http://127.0.0.1:80";
        var tenant = fixture.CreateTenant();
        await tenant.SaveHarmlessRunbookAsync();
        await using var worker = await tenant.ConnectWorkerAsync();
        var id = await tenant.StartSessionAsync("rb-harmless");
        await worker.AcceptNextAssignmentAsync();
        var command = await worker.ReceiveFrameAsync("session.command");
        await worker.SendStepStartedAsync(command);
        await worker.SendFramesAsync(TestWorker.CreateOutputFrame(command, 1, text));
        await worker.SendStepResultAsync(command, lastStreamSeq: 1);
        (await tenant.Viewer.WaitForStateAsync(id, "completed")).GetProperty("outputs").GetProperty("1").GetProperty("stdout_tail").GetString().ShouldBe(text);
    }
}
