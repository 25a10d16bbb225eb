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
public sealed class RecordedFramesTests : AgentFixture
{
    [Fact]
    public async Task F04_FramesOfEveryReleasedServer_SayToThisWorkerWhatTheySaid()
    {
        await Record();
        var frames = RecordedFrames.All("down.jsonl");
        frames
            .Select(f => f.Frame["type"]!.GetValue<string>())
            .Distinct()
            .ShouldBe(["session.assign", "ack", "session.command", "output.ack", "session.cancel"], ignoreOrder: true);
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
    [InlineData("session.assign", "type")]
    [InlineData("session.assign", "environment_profile")]
    [InlineData("session.assign", "runbook_steps/0/phase")]
    [InlineData("session.assign", "runbook_steps/0/blast_radius")]
    [InlineData("session.assign", "runbook_steps/0/decision/verdict")]
    [InlineData("session.command", "type")]
    public void F04_UnknownWordOfALaterServer_IsRefusedVisibly_AndTheOthersOfTheBatchCount(string type, string path)
    {
        var frames = RecordedFrames.All("down.jsonl").Where(f => f.Frame["type"]!.GetValue<string>() == type).ToList();
        frames.ShouldNotBeEmpty();
        foreach (var (version, frame) in frames)
        {
            var later = frame.DeepClone();
            var names = path.Split('/');
            var parent = names[..^1].Aggregate(later, (node, name) => int.TryParse(name, out var at) ? node[at]! : node[name]!);
            parent[names[^1]].ShouldNotBeNull(version);
            parent[names[^1]] = "of_a_later_version";
            var refused = new List<string>();
            var batch = Encoding.UTF8.GetBytes($"{later.ToJsonString()}\n{frame.ToJsonString()}");

            FrameCodec.ReadFrames(batch, isBatch: true, refused.Add).ShouldHaveSingleItem();

            refused.ShouldHaveSingleItem().ShouldNotBeEmpty();
        }
    }

    [Fact]
    public void F04_WhatThisWorkerAsks_IsUnderstoodByEveryReleasedServer()
    {
        foreach (var version in RecordedFrames.Versions)
        {
            // Servers parse requests strictly and reject unknown members, so a new member would prevent the worker from registering.
            var bodies = JsonNode.Parse(File.ReadAllText(Path.Combine(version, "bodies.json")))!;
            foreach (var (name, body) in Bodies())
                body.Select(m => m.Key)
                    .Except(bodies[name]!.AsObject().Select(m => m.Key))
                    .ShouldBeEmpty($"{Path.GetFileName(version)} does not know these members of {name}");
        }
    }

    /// <summary>Version 0.1.0 replied to heartbeats without <c>may_start</c>, and any reply allowed the worker to start steps.</summary>
    [Fact]
    public void F04_HeartbeatAnsweredByAnEarlierServer_MayStart() =>
        JsonSerializer.Deserialize<HeartbeatReply>("""{"state":"idle","revoked":[]}""", WireJson.Options)!.MayStart.ShouldBeTrue();

    private static AgentFrame Read(JsonObject frame)
    {
        var read = FrameCodec.ReadFrames(Encoding.UTF8.GetBytes(frame.ToJsonString()), isBatch: false, problem =>
            throw new ShouldAssertException($"{problem}: {frame.ToJsonString()}")
        );
        return read.ShouldHaveSingleItem();
    }

    private static JsonObject Written(AgentFrame frame)
    {
        var buffer = new ArrayBufferWriter<byte>();
        FrameCodec.WriteFrame(buffer, frame);
        return JsonNode.Parse(buffer.WrittenSpan)!.AsObject();
    }

    private static IEnumerable<(string Name, JsonObject Body)> Bodies()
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
    private async Task Record()
    {
        if (RecordedFrames.Recording is not { } version) return;
        await Start();
        var assignment = StandIn.Assignment(1, StandIn.Step(1, "echo out; echo err >&2"), StandIn.Step(2, "exit 3"));
        await Orchestrator.Assign(assignment);
        await Orchestrator.Send(StandIn.Command(assignment, 1));
        await Orchestrator.Next<StepResultFrame>();
        await Orchestrator.Send(StandIn.Command(assignment, 2));
        await Orchestrator.Next<StepResultFrame>();
        await Orchestrator.Send(StandIn.Cancel(assignment));
        await Orchestrator.Next<AckFrame>();
        await Orchestrator.Send(StandIn.Command(assignment, 1));
        await Orchestrator.Next<AckFrame>();
        var folder = RecordedFrames.Folder(version);
        await File.WriteAllLinesAsync(Path.Combine(folder, "up.jsonl"), Orchestrator.All.Select(f => Written(f).ToJsonString()));
        await File.WriteAllTextAsync(
            Path.Combine(folder, "bodies.json"),
            new JsonObject(Bodies().Select(b => KeyValuePair.Create(b.Name, (JsonNode?)b.Body))).ToJsonString(new() { WriteIndented = true }) + "\n"
        );
    }
}
