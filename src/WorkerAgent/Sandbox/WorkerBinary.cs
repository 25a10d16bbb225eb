using Cavra.Actors.Installation.Runtime;
using Cavra.Actors.WorkerAgent.Hosting;

namespace Cavra.Actors.WorkerAgent.Sandbox;

/// <summary>How this worker's own program is started again, for the jobs that need a process of their own in someone else's namespaces.</summary>
internal static class WorkerBinary
{
    /// <summary>Folder of the .NET host; null when the runtime lies in the worker's own folder.</summary>
    internal static string? Runtime => OwnRuntime.Folder;

    /// <summary>Folder of the worker's program.</summary>
    internal static string Folder { get; } = Path.GetDirectoryName(typeof(AgentOptions).Assembly.Location)!;

    /// <summary>
    /// Variables under which a short run starts fastest and leaves nothing behind. Code is compiled once: the thread that would do it again cannot
    /// always be had under the limits of a sandbox, and without it the runtime ends the program.
    /// </summary>
    internal static ImmutableDictionary<string, string> Environment { get; } = ImmutableDictionary<string, string>.Empty
        .Add("DOTNET_EnableDiagnostics", "0").Add("DOTNET_EnableWriteXorExecute", "0").Add("DOTNET_gcServer", "0").Add("DOTNET_gcConcurrent", "0")
        .Add("DOTNET_GCHeapHardLimit", "0x4000000").Add("DOTNET_TieredCompilation", "0").Add("DOTNET_SYSTEM_GLOBALIZATION_INVARIANT", "1");

    /// <summary>A run of this program inside a sandbox: its argv, and the folders that the sandbox must show for it.</summary>
    internal static (ImmutableArray<string> Argv, ImmutableArray<ToolFolder> Tools) InSandbox(params ReadOnlySpan<string> arguments)
    {
        const string target = "/run/cavra/tools";
        var tools = ImmutableArray.Create(new ToolFolder(Folder, target + "/worker"));
        // Every sandbox shows /usr.
        if (Runtime is null || Runtime.StartsWith("/usr/", StringComparison.Ordinal)) return (Argv(Runtime, target + "/worker", arguments), tools);
        return (Argv(target + "/runtime", target + "/worker", arguments), tools.Add(new ToolFolder(Runtime, target + "/runtime")));
    }

    /// <summary>argv of a run in which the two folders stand elsewhere.</summary>
    internal static ImmutableArray<string> Argv(string? runtime, string folder, params ReadOnlySpan<string> arguments) =>
        [.. OwnRuntime.Argv(runtime, Path.Combine(folder, Path.GetFileName(typeof(AgentOptions).Assembly.Location))), .. arguments];
}
