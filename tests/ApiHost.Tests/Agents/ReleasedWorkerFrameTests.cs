using System.Text.Json.Nodes;
using Cavra.Actors.ApiHost.Tests.Support;
using Cavra.Actors.Application.Workers;
using Cavra.Actors.Testing.Documents;
using Cavra.Actors.Wire;
using Cavra.Actors.Workers.Channel;

namespace Cavra.Actors.ApiHost.Tests.Agents;

/// <summary>Tests this server against frames recorded from the workers of every released version (F04).</summary>
[Collection(ApiCollection.Name)]
public sealed class ReleasedWorkerFrameTests(ApiFixture fixture)
{
    [Fact]
    public async Task F04_ParseFrame_FramesOfReleasedWorkers_PreservesAllFields()
    {
        await RecordServerFramesIfEnabledAsync();
        var frames = RecordedFrames.ReadAllVersions("up.jsonl");
        frames
            .Select(f => f.Frame["type"]!.GetValue<string>())
            .Distinct()
            .ShouldBe(["session.ack", "session.preflight", "step.started", "step.output", "session.result", "ack"], ignoreOrder: true);
        foreach (var (version, frame) in frames)
        {
            var parsed = ParseValidFrame(frame);
            RecordedFrames.FindFirstMismatch(frame, SerializeFrame(parsed)).ShouldBeNull($"{version}: {frame.ToJsonString()}");
            SerializeFrame(ParseValidFrame(RecordedFrames.WithUnknownMembers(frame)))
                .ToJsonString()
                .ShouldBe(SerializeFrame(parsed).ToJsonString(), $"{version}: members of a later version change {frame["type"]}");
        }
    }

    [Theory]
    [InlineData("session.result", "type")]
    [InlineData("session.result", "status")]
    [InlineData("session.result", "reason")]
    [InlineData("session.result", "blast_radius")]
    [InlineData("step.output", "chunk_type")]
    public void F04_ParseFrame_UnknownEnumValue_ReturnsErrorWithMessageId(string type, string member)
    {
        var frames = RecordedFrames.ReadAllVersions("up.jsonl").Where(f => f.Frame["type"]!.GetValue<string>() == type).ToList();
        frames.ShouldNotBeEmpty();
        foreach (var (version, frame) in frames)
        {
            var later = frame.DeepClone().AsObject();
            later[member] = "of_a_later_version";
            var (parsed, problem, messageId) = WorkerFrameParser.ParseFrame(Encoding.UTF8.GetBytes(later.ToJsonString()));
            parsed.ShouldBeNull(version);
            problem.ShouldNotBeNull(version);
            messageId.ShouldBe(frame["message_id"]!.GetValue<string>());
        }
    }

    [Fact]
    public async Task F04_WorkerEndpoints_RequestsOfReleasedWorkers_AreAccepted()
    {
        var tenant = fixture.CreateTenant();
        foreach (var version in RecordedFrames.VersionFolders)
        {
            var bodies = JsonNode.Parse(await File.ReadAllTextAsync(Path.Combine(version, "bodies.json")))!;
            using var http = TestWorker.CreateHttpClient(fixture.Host, "worker-1", tenant.Name);
            var client = new TestApiClient(http);
            foreach (var call in (string[])["register", "heartbeat"])
            {
                var response = await client.PostRawAsync($"/api/v1/agent/{call}", bodies[call]!.ToJsonString());
                response.Status.ShouldBe(200, $"{Path.GetFileName(version)} {call}: {response.Text}");
            }
        }
    }

    private static AgentFrame ParseValidFrame(JsonObject frame)
    {
        var (parsed, problem, _) = WorkerFrameParser.ParseFrame(Encoding.UTF8.GetBytes(frame.ToJsonString()));
        problem.ShouldBeNull(frame.ToJsonString());
        return parsed!;
    }

    private static JsonObject SerializeFrame(AgentFrame frame) => JsonSerializer.SerializeToNode(frame, WireJson.Options)!.AsObject();

    /// <summary>If recording is enabled, saves the frames that this server sends for a session, from assignment to cancellation.</summary>
    private async Task RecordServerFramesIfEnabledAsync()
    {
        if (RecordedFrames.VersionToRecord is not { } version) return;
        var tenant = fixture.CreateTenant();
        await tenant.SaveHarmlessRunbookAsync(2);
        await using var worker = await tenant.ConnectWorkerAsync();
        var id = await tenant.StartSessionAsync("rb-harmless");
        var assignment = await worker.ReceiveFrameAsync("session.assign");
        var accepted = TestWorker.CreateReplyFrame(assignment, "session.ack", ("accepted", true));
        await worker.SendFramesAsync(accepted);
        var ack = await worker.ReceiveFrameAsync("ack");
        await worker.SendFramesAsync(TestWorker.CreateReplyFrame(assignment, "session.preflight", ("ok", true), ("checks", new JsonArray())));
        var command = await worker.ReceiveFrameAsync("session.command");
        await worker.SendStepStartedAsync(command);
        await worker.SendFramesAsync(TestWorker.CreateOutputFrame(command, 1, "a"));
        var output = await worker.ReceiveFrameAsync("output.ack");
        await tenant.Operator.PostAsync($"/api/v1/executions/{id}/cancel", new { reason = "r" });
        var cancel = await worker.ReceiveFrameAsync("session.cancel");
        await File.WriteAllLinesAsync(
            Path.Combine(RecordedFrames.GetOrCreateFolder(version), "down.jsonl"),
            ((JsonObject[])[assignment, ack, command, output, cancel]).Select(f => f.ToJsonString())
        );
    }
}
