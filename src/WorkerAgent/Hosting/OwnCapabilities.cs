using Cavra.Actors.Policy.Workers;
using Cavra.Actors.WorkerAgent.Sandbox;

namespace Cavra.Actors.WorkerAgent.Hosting;

/// <summary>Combines the capabilities that the operator configured with the built-in ones that this machine supports.</summary>
internal static class OwnCapabilities
{
    internal static ImmutableArray<string> Of(AgentOptions options)
    {
        var own = WorkerNeeds.OwnCapabilities.Where(c =>
            c.Access <= options.HostAccess && (c.Program is null || MachineControls.FindProgram(c.Program, null) is not null));
        return [.. options.Capabilities.Union(own.Select(c => c.Name), StringComparer.Ordinal)];
    }
}
