using System.Runtime.InteropServices;

namespace Cavra.Actors.Installation.Runtime;

/// <summary>
/// The .NET runtime of this process, with which it starts the other programs of the installation. The process' own file does not tell: that of an
/// installed tool is a launcher of one program.
/// </summary>
public static class OwnRuntime
{
    /// <summary>Folder of the <c>dotnet</c> program; null when the runtime lies among this program's own files (a self-contained build).</summary>
    public static string? Folder { get; } = Find(RuntimeEnvironment.GetRuntimeDirectory(), AppContext.BaseDirectory);

    /// <summary>The program and first arguments that start an assembly under this runtime.</summary>
    /// <param name="assembly">Path of the program's <c>.dll</c>.</param>
    public static ImmutableArray<string> Argv(string assembly) => Argv(Folder, assembly);

    /// <summary>The same where the folders stand elsewhere, as in a sandbox.</summary>
    public static ImmutableArray<string> Argv(string? folder, string assembly) =>
        folder is null ? [Path.ChangeExtension(assembly, null)] : [Path.Combine(folder, "dotnet"), assembly];

    /// <summary>A shared runtime lies in shared/NAME/VERSION below the folder of <c>dotnet</c>.</summary>
    internal static string? Find(string runtime, string program) =>
        Path.TrimEndingDirectorySeparator(Path.GetFullPath(runtime)) == Path.TrimEndingDirectorySeparator(Path.GetFullPath(program))
            ? null
            : Path.GetFullPath(Path.Combine(runtime, "..", "..", ".."));
}
