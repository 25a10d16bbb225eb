using System.Text.Json.Serialization;
using Cavra.Actors.Cli.Dev.Demo.Machines;
using Cavra.Actors.Hosts;

namespace Cavra.Actors.Cli.Dev.Demo;

/// <summary>How to log in to a demo host, as <c>cavra demo hosts</c> prints it.</summary>
internal sealed record DemoHostSummary(string Name, string Address, int Port, string User, string KeyFile, string HostKey, string HostKeyFingerprint)
{
    internal static DemoHostSummary FromHost(RunningDemoHost host) => new(
        host.Name,
        host.Address,
        RunningDemoHost.SshPort,
        RunningDemoHost.User,
        host.KeyFile,
        host.HostKey,
        InventoryHost.ComputeKeyFingerprint(host.HostKey));
}

[JsonSourceGenerationOptions(PropertyNamingPolicy = JsonKnownNamingPolicy.SnakeCaseLower)]
[JsonSerializable(typeof(List<DemoHostSummary>))]
internal sealed partial class DemoJsonContext : JsonSerializerContext;
