using System.Reflection;
using Cavra.Actors.Application.Workers;
using Cavra.Actors.Identity;
using Cavra.Actors.Sessions;
using Cavra.Actors.Testing.Documents;
using Cavra.Actors.Workers;

namespace Cavra.Actors.ApiHost.Tests.Agents;

/// <summary>Tests that a worker's grain client can reach only its own grain, and sessions only under its own worker ID.</summary>
public sealed class AgentClientTests
{
    [Fact]
    public async Task ClientOfAWorker_NamesItsOwnGrain_AndReportsUnderItsOwnName()
    {
        var asked = new List<string>();
        var session = Recorder.Of<IExecutionSession>((method, arguments) =>
        {
            asked.Add($"{method.Name} as {arguments[0]}");
            return Task.FromResult(System.Collections.Immutable.ImmutableArray<FrameReceipt>.Empty);
        });
        var grains = Recorder.Of<IGrainFactory>((method, arguments) =>
        {
            var wanted = method.GetGenericArguments().Single();
            asked.Add($"{wanted.Name} {arguments[0]}");
            return wanted == typeof(IExecutionSession) ? session : null;
        });
        var client = new WorkerGrainClientFactory(grains, new()).CreateForWorker(new WorkerIdentity(new WorkerId("worker-a"), [], "key"));

        _ = client.WorkerGrain;
        await client.ReportFramesAsync(new SessionId(7), []);

        asked.ShouldBe(["IAgentPort worker-a", "IExecutionSession 7", "ReportFramesAsync as worker-a"]);
        // Pin the full member list: any new member extends what every worker is allowed to do.
        typeof(WorkerGrainClient)
            .GetMethods(BindingFlags.Instance | BindingFlags.Public | BindingFlags.DeclaredOnly)
            .Select(m => m.Name)
            .Order(StringComparer.Ordinal)
            .ShouldBe([
                "CreateChannelReference", "DeleteChannelReference", "FindTenantForArtifactsAsync", "FindTenantForInputFileAsync", "ReportFramesAsync",
                "get_Worker", "get_WorkerGrain",
            ]);
        typeof(IAgentPort).GetMethods().Select(m => m.Name).Order(StringComparer.Ordinal)
            .ShouldBe([
                "CloseChannelAsync", "DrainAsync", "GetWorkerViewAsync", "OpenChannelAsync", "RecordChannelPongAsync", "RecordHeartbeatAsync",
                "RegisterWorkerAsync", "UnregisterAsync",
            ]);
    }

    [Fact]
    public void NothingElseBehindTheAgentPort_CanNameAGrain()
    {
        string[] folders = ["src/ApiHost/Workers", "src/Application/Workers", "src/WorkerGateway"];
        var naming = folders
            .SelectMany(folder => Directory.GetFiles(Path.Combine(GeneratedDocument.Root, folder), "*.cs", SearchOption.AllDirectories))
            .Where(f =>
                File.ReadAllText(f) is var text
                && (
                    text.Contains("IGrainFactory", StringComparison.Ordinal)
                    || text.Contains("IClusterClient", StringComparison.Ordinal)
                    || text.Contains("GetGrain", StringComparison.Ordinal)
                )
            );

        naming.Select(Path.GetFileName).ShouldBe(["WorkerGrainClient.cs"]);
    }
}
