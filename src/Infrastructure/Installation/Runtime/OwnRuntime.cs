using System.Runtime.InteropServices;

namespace Cavra.Actors.Installation.Runtime;

/// <summary>
/// Locates this process's .NET runtime, which is used to start the installation's other programs. The process path cannot be used, because
/// an installed tool's executable launches only that one program.
/// </summary>
public static class OwnRuntime
{
    /// <summary>The directory of the <c>dotnet</c> executable, or null for a self-contained build.</summary>
    public static string? Folder { get; } = Find(RuntimeEnvironment.GetRuntimeDirectory(), AppContext.BaseDirectory);

    /// <summary>Returns the executable and leading arguments that run an assembly on this runtime.</summary>
    /// <param name="assembly">The path of the program's <c>.dll</c>.</param>
    public static ImmutableArray<string> Argv(string assembly) => Argv(Folder, assembly);

    /// <summary>
    /// Returns the executable and leading arguments that run an assembly when the runtime is at a different path, as in a sandbox.
    /// </summary>
    public static ImmutableArray<string> Argv(string? folder, string assembly) =>
        folder is null ? [Path.ChangeExtension(assembly, null)] : [Path.Combine(folder, "dotnet"), assembly];

    /// <summary>
    /// Returns the <c>dotnet</c> directory, or null for a self-contained build. A shared runtime is in <c>shared/NAME/VERSION</c> under
    /// that directory.
    /// </summary>
    internal static string? Find(string runtime, string program) =>
        Path.TrimEndingDirectorySeparator(Path.GetFullPath(runtime)) == Path.TrimEndingDirectorySeparator(Path.GetFullPath(program))
            ? null
            : Path.GetFullPath(Path.Combine(runtime, "..", "..", ".."));
}
