using System.Reflection;
using Cavra.Actors.Bench.Probes;

// The .NET runtime requires this class name, in the global namespace.
#pragma warning disable CA1050, IDE0130, MA0047

/// <summary>Runs before <c>Main</c> in every process whose <c>DOTNET_STARTUP_HOOKS</c> variable names this assembly.</summary>
internal static class StartupHook
{
    public static void Initialize()
    {
        if (Assembly.GetEntryAssembly()?.GetName().Name == "Cavra.Actors.ApiHost") GrainProbeInstaller.Install();
    }
}
