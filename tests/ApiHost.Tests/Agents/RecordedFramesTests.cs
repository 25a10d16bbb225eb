using System.Text.Json.Nodes;
using Cavra.Actors.ApiHost.Tests.Support;
using Cavra.Actors.Application.Workers;
using Cavra.Actors.Testing.Documents;
using Cavra.Actors.Wire;
using Cavra.Actors.Workers.Channel;

namespace Cavra.Actors.ApiHost.Tests.Agents;

/// <summary>Tests this server against frames recorded from the workers of every released version (F04).</summary>
[Collection(ApiCollection.Name)]
public sealed class RecordedFramesTests(ApiFixture fixture)
{
    [Fact]
    public async Task F04_FramesOfEveryReleasedWorker_SayToThisServerWhatTheySaid()
    {
        await Record();
        var frames = RecordedFrames.All("up.jsonl");
        frames
            .Select(f => f.Frame["type"]!.GetValue<string>())
            .Distinct()
            .ShouldBe(["session.ack", "session.preflight", "step.started", "step.output", "session.result", "ack"], ignoreOrder: true);
        foreach (var (version, frame) in frames)
        {
            var read = Read(frame);
            RecordedFrames.Missing(frame, Written(read)).ShouldBeNull($"{version}: {frame.ToJsonString()}");
            Written(Read(RecordedFrames.WithMore(frame)))
                .ToJsonString()
                .ShouldBe(Written(read).ToJsonString(), $"{version}: members of a later version change {frame["type"]}");
        }
    }

    [Theory]
    [InlineData("session.result", "type")]
    [InlineData("session.result", "status")]
    [InlineData("session.result", "reason")]
    [InlineData("session.result", "blast_radius")]
    [InlineData("step.output", "chunk_type")]
    public void F04_UnknownWordOfALaterWorker_IsRefusedAndTheSenderIsToldWhichFrame(string type, string member)
    {
        var frames = RecordedFrames.All("up.jsonl").Where(f => f.Frame["type"]!.GetValue<string>() == type).ToList();
        frames.ShouldNotBeEmpty();
        foreach (var (version, frame) in frames)
        {
            var later = frame.DeepClone().AsObject();
            later[member] = "of_a_later_version";
            var (read, problem, messageId) = WorkerFrameParser.ParseFrame(Encoding.UTF8.GetBytes(later.ToJsonString()));
            read.ShouldBeNull(version);
            problem.ShouldNotBeNull(version);
            messageId.ShouldBe(frame["message_id"]!.GetValue<string>());
        }
    }

    [Fact]
    public async Task F04_RequestsOfEveryReleasedWorker_AreAccepted()
    {
        var tenant = fixture.NewTenant();
        foreach (var version in RecordedFrames.Versions)
        {
            var bodies = JsonNode.Parse(await File.ReadAllTextAsync(Path.Combine(version, "bodies.json")))!;
            using var http = TestWorker.Client(fixture.Host, "worker-1", tenant.Name);
            var client = new ApiClient(http);
            foreach (var call in (string[])["register", "heartbeat"])
            {
                var answer = await client.PostRaw($"/api/v1/agent/{call}", bodies[call]!.ToJsonString());
                answer.Status.ShouldBe(200, $"{Path.GetFileName(version)} {call}: {answer.Text}");
            }
        }
    }

    private static AgentFrame Read(JsonObject frame)
    {
        var (read, problem, _) = WorkerFrameParser.ParseFrame(Encoding.UTF8.GetBytes(frame.ToJsonString()));
        problem.ShouldBeNull(frame.ToJsonString());
        return read!;
    }

    private static JsonObject Written(AgentFrame frame) => JsonSerializer.SerializeToNode(frame, WireJson.Options)!.AsObject();

    /// <summary>If recording is enabled, saves the frames that this server sends for a session, from assignment to cancellation.</summary>
    private async Task Record()
    {
        if (RecordedFrames.Recording is not { } version) return;
        var tenant = fixture.NewTenant();
        await tenant.HarmlessRunbook(2);
        await using var worker = await tenant.Worker();
        var id = await tenant.Start("rb-harmless");
        var assignment = await worker.Next("session.assign");
        var accepted = TestWorker.About(assignment, "session.ack", ("accepted", true));
        await worker.Send(accepted);
        var ack = await worker.Next("ack");
        await worker.Send(TestWorker.About(assignment, "session.preflight", ("ok", true), ("checks", new JsonArray())));
        var command = await worker.Next("session.command");
        await worker.Start(command);
        await worker.Send(TestWorker.Output(command, 1, "a"));
        var output = await worker.Next("output.ack");
        await tenant.Operator.Post($"/api/v1/executions/{id}/cancel", new { reason = "r" });
        var cancel = await worker.Next("session.cancel");
        await File.WriteAllLinesAsync(
            Path.Combine(RecordedFrames.Folder(version), "down.jsonl"),
            ((JsonObject[])[assignment, ack, command, output, cancel]).Select(f => f.ToJsonString())
        );
    }
}
