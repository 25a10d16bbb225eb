using System.Runtime.InteropServices;

namespace Cavra.Actors.Installation.Runtime;

/// <summary>
/// Locates this process's .NET runtime, which is used to start the installation's other programs. The process path cannot be used, because
/// an installed tool's executable launches only that one program.
/// </summary>
public static class DotnetRuntimeLocator
{
    /// <summary>The directory of the <c>dotnet</c> executable, or null for a self-contained build.</summary>
    public static string? DotnetRoot { get; } = FindDotnetRoot(RuntimeEnvironment.GetRuntimeDirectory(), AppContext.BaseDirectory);

    /// <summary>Returns the executable and leading arguments that run an assembly on this runtime.</summary>
    /// <param name="assemblyPath">The path of the program's <c>.dll</c>.</param>
    public static ImmutableArray<string> BuildLaunchCommand(string assemblyPath) => BuildLaunchCommand(DotnetRoot, assemblyPath);

    /// <summary>
    /// Returns the executable and leading arguments that run an assembly when the runtime is at a different path, as in a sandbox.
    /// </summary>
    public static ImmutableArray<string> BuildLaunchCommand(string? dotnetRoot, string assemblyPath) =>
        dotnetRoot is null ? [Path.ChangeExtension(assemblyPath, null)] : [Path.Combine(dotnetRoot, "dotnet"), assemblyPath];

    /// <summary>
    /// Returns the <c>dotnet</c> directory, or null for a self-contained build. A shared runtime is in <c>shared/NAME/VERSION</c> under
    /// that directory.
    /// </summary>
    internal static string? FindDotnetRoot(string runtimeDirectory, string appDirectory) =>
        Path.TrimEndingDirectorySeparator(Path.GetFullPath(runtimeDirectory)) == Path.TrimEndingDirectorySeparator(Path.GetFullPath(appDirectory))
            ? null
            : Path.GetFullPath(Path.Combine(runtimeDirectory, "..", "..", ".."));
}
