using System.Buffers;
using System.Text.Json.Nodes;
using Cavra.Actors.Identity;
using Cavra.Actors.Sessions;
using Cavra.Actors.Testing.Documents;
using Cavra.Actors.WorkerAgent.Channel;
using Cavra.Actors.Wire;
using Cavra.Actors.Workers;
using Cavra.Actors.Workers.Channel;

namespace Cavra.Actors.WorkerAgent.Tests.Channel;

/// <summary>Checks this worker against the frames recorded from every released orchestrator version (F04).</summary>
public sealed class ReleasedServerFrameTests : WorkerTestBase
{
    [Fact]
    public async Task F04_ReadFrames_FramesFromReleasedServers_PreservesAllValues()
    {
        await RecordFramesIfRequestedAsync();
        var frames = RecordedFrames.ReadAllVersions("down.jsonl");
        frames
            .Select(f => f.Frame["type"]!.GetValue<string>())
            .Distinct()
            .ShouldBe(["session.assign", "ack", "session.command", "output.ack", "session.cancel"], ignoreOrder: true);
        foreach (var (version, frame) in frames)
        {
            var parsed = ParseFrame(frame);
            RecordedFrames.FindFirstMismatch(frame, SerializeFrame(parsed)).ShouldBeNull($"{version}: {frame.ToJsonString()}");
            SerializeFrame(ParseFrame(RecordedFrames.WithUnknownMembers(frame)))
                .ToJsonString()
                .ShouldBe(SerializeFrame(parsed).ToJsonString(), $"{version}: members of a later version change {frame["type"]}");
        }
    }

    [Fact]
    public void ReadFrames_CompressedSteps_RestoresThemOrRejectsOnlyThatFrame()
    {
        var assignment = (AssignFrame)ParseFrame(RecordedFrames.ReadAllVersions("down.jsonl")[0].Frame);
        var compressed = PlanJson.CompressSteps(assignment.RunbookSteps);
        string[] payloads = [Convert.ToBase64String(compressed), Convert.ToBase64String(compressed[..^20]), "not Base64", "AAAAAAAA"];
        var lines = payloads.Select(p => SerializeFrame(assignment with { RunbookSteps = [], CompressedSteps = p }).ToJsonString());
        var errors = new List<string>();

        var frames = FrameCodec.ReadFrames(Encoding.UTF8.GetBytes(string.Join('\n', lines)), isBatch: true, errors.Add);

        SerializeFrame(frames.ShouldHaveSingleItem()).ToJsonString().ShouldBe(SerializeFrame(assignment).ToJsonString());
        errors.Count.ShouldBe(3);
    }

    [Theory]
    [InlineData("session.assign", "type")]
    [InlineData("session.assign", "environment_profile")]
    [InlineData("session.assign", "runbook_steps/0/phase")]
    [InlineData("session.assign", "runbook_steps/0/blast_radius")]
    [InlineData("session.assign", "runbook_steps/0/decision/verdict")]
    [InlineData("session.command", "type")]
    public void F04_ReadFrames_UnknownValueInBatch_RejectsOnlyThatFrame(string type, string path)
    {
        var frames = RecordedFrames.ReadAllVersions("down.jsonl").Where(f => f.Frame["type"]!.GetValue<string>() == type).ToList();
        frames.ShouldNotBeEmpty();
        foreach (var (version, frame) in frames)
        {
            var futureFrame = frame.DeepClone();
            var names = path.Split('/');
            var parent = names[..^1].Aggregate(futureFrame, (node, name) => int.TryParse(name, out var index) ? node[index]! : node[name]!);
            parent[names[^1]].ShouldNotBeNull(version);
            parent[names[^1]] = "of_a_later_version";
            var errors = new List<string>();
            var batch = Encoding.UTF8.GetBytes($"{futureFrame.ToJsonString()}\n{frame.ToJsonString()}");

            FrameCodec.ReadFrames(batch, isBatch: true, errors.Add).ShouldHaveSingleItem();

            errors.ShouldHaveSingleItem().ShouldNotBeEmpty();
        }
    }

    [Fact]
    public void F04_WorkerRequests_UseOnlyMembersKnownToReleasedServers()
    {
        foreach (var version in RecordedFrames.VersionFolders)
        {
            // Servers parse requests strictly and reject unknown members, so a new member would prevent the worker from registering.
            var bodies = JsonNode.Parse(File.ReadAllText(Path.Combine(version, "bodies.json")))!;
            foreach (var (name, body) in CreateRequestBodies())
                body.Select(m => m.Key)
                    .Except(bodies[name]!.AsObject().Select(m => m.Key))
                    .ShouldBeEmpty($"{Path.GetFileName(version)} does not know these members of {name}");
        }
    }

    /// <summary>Version 0.1.0 replied to heartbeats without <c>may_start</c>, and any reply allowed the worker to start steps.</summary>
    [Fact]
    public void F04_HeartbeatReply_WithoutMayStart_DefaultsToTrue() =>
        JsonSerializer.Deserialize<HeartbeatReply>("""{"state":"idle","revoked":[]}""", WireJson.Options)!.MayStart.ShouldBeTrue();

    private static AgentFrame ParseFrame(JsonObject frame)
    {
        var frames = FrameCodec.ReadFrames(Encoding.UTF8.GetBytes(frame.ToJsonString()), isBatch: false, problem =>
            throw new ShouldAssertException($"{problem}: {frame.ToJsonString()}")
        );
        return frames.ShouldHaveSingleItem();
    }

    private static JsonObject SerializeFrame(AgentFrame frame)
    {
        var buffer = new ArrayBufferWriter<byte>();
        FrameCodec.WriteFrame(buffer, frame);
        return JsonNode.Parse(buffer.WrittenSpan)!.AsObject();
    }

    private static IEnumerable<(string Name, JsonObject Body)> CreateRequestBodies()
    {
        yield return (
            "register",
            JsonSerializer
                .SerializeToNode(
                    new AgentRegistration
                    {
                        WorkerId = "worker-1",
                        Capabilities = ["shell"],
                        NetworkSegment = "local",
                        Environments = [TargetEnvironment.Dev],
                        MaxConcurrency = 4,
                        Version = "0.1.0",
                        Sandbox = ["dev-flex"],
                    },
                    WireJson.Options
                )!
                .AsObject()
        );
        yield return (
            "heartbeat",
            JsonSerializer
                .SerializeToNode(
                    new AgentHeartbeat
                    {
                        WorkerId = "worker-1",
                        State = WorkerState.Executing,
                        CurrentLoad = 1,
                        Sessions = [new HeldSession(new SessionId(1), new AssignmentId("asg-1-1"))],
                    },
                    WireJson.Options
                )!
                .AsObject()
        );
    }

    /// <summary>
    /// If recording is on, records the frames that this worker sends for a session with output on both streams, a failure, a rollback and a
    /// cancellation.
    /// </summary>
    private async Task RecordFramesIfRequestedAsync()
    {
        if (RecordedFrames.VersionToRecord is not { } version) return;
        await StartWorkerAsync();
        var assignment = OrchestratorStandIn.CreateAssignment(1, OrchestratorStandIn.CreateStep(1, "echo out; echo err >&2"), OrchestratorStandIn.CreateStep(2, "exit 3"));
        await Orchestrator.AssignSessionAsync(assignment);
        await Orchestrator.SendFrameAsync(OrchestratorStandIn.CreateCommand(assignment, 1));
        await Orchestrator.WaitForFrameAsync<StepResultFrame>();
        await Orchestrator.SendFrameAsync(OrchestratorStandIn.CreateCommand(assignment, 2));
        await Orchestrator.WaitForFrameAsync<StepResultFrame>();
        await Orchestrator.SendFrameAsync(OrchestratorStandIn.CreateCancelFrame(assignment));
        await Orchestrator.WaitForFrameAsync<AckFrame>();
        await Orchestrator.SendFrameAsync(OrchestratorStandIn.CreateCommand(assignment, 1));
        await Orchestrator.WaitForFrameAsync<AckFrame>();
        var folder = RecordedFrames.GetOrCreateFolder(version);
        await File.WriteAllLinesAsync(Path.Combine(folder, "up.jsonl"), Orchestrator.ReceivedFrames.Select(f => SerializeFrame(f).ToJsonString()));
        await File.WriteAllTextAsync(
            Path.Combine(folder, "bodies.json"),
            new JsonObject(CreateRequestBodies().Select(b => KeyValuePair.Create(b.Name, (JsonNode?)b.Body)))
                .ToJsonString(new() { WriteIndented = true }) + "\n"
        );
    }
}
