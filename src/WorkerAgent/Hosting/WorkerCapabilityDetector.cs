using Cavra.Actors.Policy.Workers;
using Cavra.Actors.WorkerAgent.Sandbox;

namespace Cavra.Actors.WorkerAgent.Hosting;

/// <summary>Combines the capabilities that the operator configured with the built-in ones that this machine supports.</summary>
internal static class WorkerCapabilityDetector
{
    internal static ImmutableArray<string> DetectCapabilities(WorkerAgentOptions options)
    {
        var builtIn = WorkerCapabilityResolver.BuiltInCapabilities.Where(c =>
            c.RequiredAccess <= options.HostAccess
                && (c.RequiredProgram is null || MachineSandboxSupport.FindProgram(c.RequiredProgram, null) is not null));
        return [.. options.Capabilities.Union(builtIn.Select(c => c.Name), StringComparer.Ordinal)];
    }
}
