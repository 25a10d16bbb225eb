using Cavra.Actors.Installation.Runtime;
using Cavra.Actors.Wire;
using Cavra.Actors.WorkerAgent.Hosting;

namespace Cavra.Actors.WorkerAgent.Sandbox;

/// <summary>Describes how to launch the worker's own executable again, for tasks that need a separate process in other namespaces.</summary>
internal static class WorkerExecutable
{
    /// <summary>The folder of the .NET host, or null if the runtime is in the worker's own folder.</summary>
    internal static string? RuntimeFolder => DotnetRuntimeLocator.DotnetRoot;

    /// <summary>The folder that contains the worker's executable.</summary>
    internal static string ProgramFolder { get; } = Path.GetDirectoryName(typeof(WorkerAgentOptions).Assembly.Location)!;

    /// <summary>The command that a person types to start this executable.</summary>
    internal static string ShellCommand => string.Join(' ', BuildArgv(RuntimeFolder, ProgramFolder).Select(ShellQuoting.Quote));

    /// <summary>
    /// Environment variables that make a short-lived process start quickly and leave no files. Tiered compilation is disabled because the
    /// sandbox's limits can prevent its background thread from starting, which makes the runtime abort.
    /// </summary>
    internal static ImmutableDictionary<string, string> EnvironmentVariables { get; } = ImmutableDictionary<string, string>.Empty
        .Add("DOTNET_EnableDiagnostics", "0").Add("DOTNET_EnableWriteXorExecute", "0").Add("DOTNET_gcServer", "0").Add("DOTNET_gcConcurrent", "0")
        .Add("DOTNET_GCHeapHardLimit", "0x4000000").Add("DOTNET_TieredCompilation", "0").Add("DOTNET_SYSTEM_GLOBALIZATION_INVARIANT", "1");

    /// <summary>Returns the command line for running this executable in a sandbox, and the folders that must be mounted for it.</summary>
    internal static (ImmutableArray<string> Argv, ImmutableArray<ReadOnlyMount> Tools) BuildSandboxCommand(params ReadOnlySpan<string> arguments)
    {
        const string target = "/run/cavra/tools";
        var mounts = ImmutableArray.Create(new ReadOnlyMount(ProgramFolder, target + "/worker"));
        // A runtime under `/usr` needs no mount, because every sandbox has `/usr`.
        if (RuntimeFolder is null || RuntimeFolder.StartsWith("/usr/", StringComparison.Ordinal))
            return (BuildArgv(RuntimeFolder, target + "/worker", arguments), mounts);
        return (BuildArgv(target + "/runtime", target + "/worker", arguments), mounts.Add(new ReadOnlyMount(RuntimeFolder, target + "/runtime")));
    }

    /// <summary>Builds the command line for running this executable with the runtime and program at the given locations.</summary>
    internal static ImmutableArray<string> BuildArgv(string? runtimeFolder, string programFolder, params ReadOnlySpan<string> arguments) =>
        [.. DotnetRuntimeLocator.BuildLaunchCommand(
            runtimeFolder, Path.Combine(programFolder, Path.GetFileName(typeof(WorkerAgentOptions).Assembly.Location))), .. arguments];
}
