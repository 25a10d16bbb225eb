namespace Cavra.Actors.CommandAnalysis;

/// <summary>The interpreter named in a script's shebang line, such as <c>#!/bin/bash -e</c>.</summary>
public sealed class ShebangInterpreter
{
    private static readonly HashSet<string> PosixShells =
        new(StringComparer.Ordinal) { "sh", "bash", "dash", "ash", "ksh", "mksh", "zsh", "rbash", "yash", "busybox" };

    private ShebangInterpreter(ImmutableArray<string> argv, string path) => (Argv, Path) = (argv, path);

    /// <summary>
    /// The arguments that the kernel executes: the interpreter path and at most one argument. The script's path is appended to them.
    /// </summary>
    public ImmutableArray<string> Argv { get; }

    /// <summary>The interpreter path as written, or the program name that <c>env</c> looks up.</summary>
    public string Path { get; }

    /// <summary>The interpreter's name without its directory, such as <c>bash</c> or <c>python3</c>.</summary>
    public string Program => NestedCommandFinder.GetProgramName(Path);

    /// <summary>Whether the interpreter is a POSIX-compatible shell.</summary>
    public bool IsShell => PosixShells.Contains(Program);

    /// <summary>Parses a script's shebang line. Returns null if there is none, which implies <c>/bin/sh</c>.</summary>
    public static ShebangInterpreter? FromScript(string script)
    {
        if (!script.StartsWith("#!", StringComparison.Ordinal))
            return null;
        var end = script.IndexOf('\n', StringComparison.Ordinal);
        var line = (end < 0 ? script : script[..end])[2..].Trim(' ', '\t', '\r');
        var spaceIndex = line.AsSpan().IndexOfAny(' ', '\t');
        if (line.Length == 0)
            return null;
        ImmutableArray<string> argv = spaceIndex < 0 ? [line] : [line[..spaceIndex], line[spaceIndex..].Trim(' ', '\t')];
        return new ShebangInterpreter(argv, argv.Length > 1 && NestedCommandFinder.GetProgramName(argv[0]) == "env"
            ? FindProgramAfterEnv(argv[1])
            : argv[0]);
    }

    /// <summary>Returns the first <c>env</c> argument that is neither an option nor a variable assignment.</summary>
    private static string FindProgramAfterEnv(string argument) =>
        argument.Split([' ', '\t'], StringSplitOptions.RemoveEmptyEntries)
            .FirstOrDefault(w => w[0] != '-' && !w.Contains('=', StringComparison.Ordinal)) ?? "env";
}
