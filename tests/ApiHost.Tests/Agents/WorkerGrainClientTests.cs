using System.Reflection;
using Cavra.Actors.Application.Workers;
using Cavra.Actors.Identity;
using Cavra.Actors.Sessions;
using Cavra.Actors.Testing.Documents;
using Cavra.Actors.Workers;

namespace Cavra.Actors.ApiHost.Tests.Agents;

/// <summary>Tests that a worker's grain client can reach only its own grain, and sessions only under its own worker ID.</summary>
public sealed class WorkerGrainClientTests
{
    [Fact]
    public async Task CreateForWorker_GrainCalls_UseOnlyOwnWorkerId()
    {
        var calls = new List<string>();
        var session = InterfaceStandIn.CreateProxy<IExecutionSession>((method, arguments) =>
        {
            calls.Add($"{method.Name} as {arguments[0]}");
            return Task.FromResult(System.Collections.Immutable.ImmutableArray<FrameReceipt>.Empty);
        });
        var grains = InterfaceStandIn.CreateProxy<IGrainFactory>((method, arguments) =>
        {
            var grainType = method.GetGenericArguments().Single();
            calls.Add($"{grainType.Name} {arguments[0]}");
            return grainType == typeof(IExecutionSession) ? session : null;
        });
        var client = new WorkerGrainClientFactory(grains, new()).CreateForWorker(new WorkerIdentity(new WorkerId("worker-a"), [], "key"));

        _ = client.WorkerGrain;
        await client.ReportFramesAsync(new SessionId(7), []);

        calls.ShouldBe(["IAgentPort worker-a", "IExecutionSession 7", "ReportFramesAsync as worker-a"]);
        // Pin the full member list: any new member extends what every worker is allowed to do.
        typeof(WorkerGrainClient)
            .GetMethods(BindingFlags.Instance | BindingFlags.Public | BindingFlags.DeclaredOnly)
            .Select(m => m.Name)
            .Order(StringComparer.Ordinal)
            .ShouldBe([
                "CreateChannelReference", "DeleteChannelReference", "FindInputFilesAsync", "FindTenantForArtifactsAsync", "ReportFramesAsync",
                "get_Worker", "get_WorkerGrain",
            ]);
        typeof(IAgentPort).GetMethods().Select(m => m.Name).Order(StringComparer.Ordinal)
            .ShouldBe([
                "CloseChannelAsync", "DrainAsync", "GetWorkerViewAsync", "OpenChannelAsync", "RecordChannelPongAsync", "RecordHeartbeatAsync",
                "RegisterWorkerAsync", "UnregisterAsync",
            ]);
    }

    [Fact]
    public void WorkerFacingCode_OutsideGrainClient_DoesNotAccessGrains()
    {
        string[] folders = ["src/ApiHost/Workers", "src/Application/Workers", "src/WorkerGateway"];
        var filesUsingGrains = folders
            .SelectMany(folder => Directory.GetFiles(Path.Combine(GeneratedDocument.Root, folder), "*.cs", SearchOption.AllDirectories))
            .Where(f =>
                File.ReadAllText(f) is var text
                && (
                    text.Contains("IGrainFactory", StringComparison.Ordinal)
                    || text.Contains("IClusterClient", StringComparison.Ordinal)
                    || text.Contains("GetGrain", StringComparison.Ordinal)
                )
            );

        filesUsingGrains.Select(Path.GetFileName).ShouldBe(["WorkerGrainClient.cs"]);
    }
}
