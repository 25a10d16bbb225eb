namespace Cavra.Actors.CommandAnalysis;

/// <summary>The program that a script names in its first line, <c>#!/bin/bash -e</c>.</summary>
public sealed class ScriptInterpreter
{
    private static readonly HashSet<string> PosixShells =
        new(StringComparer.Ordinal) { "sh", "bash", "dash", "ash", "ksh", "mksh", "zsh", "rbash", "yash", "busybox" };

    private ScriptInterpreter(ImmutableArray<string> argv, string path) => (Argv, Path) = (argv, path);

    /// <summary>What the kernel starts: the path and, where the line has one, a single argument. The script's file comes behind them.</summary>
    public ImmutableArray<string> Argv { get; }

    /// <summary>The interpreter as written; behind <c>env</c> the name that env looks for.</summary>
    public string Path { get; }

    /// <summary>Its name without folders: <c>bash</c>, <c>python3</c>.</summary>
    public string Program => InnerCommands.NameOf(Path);

    /// <summary>Whether the script is one for a POSIX shell or its relatives.</summary>
    public bool IsShell => PosixShells.Contains(Program);

    /// <summary>The interpreter of a script; null without such a line, which means <c>/bin/sh</c>.</summary>
    public static ScriptInterpreter? Of(string script)
    {
        if (!script.StartsWith("#!", StringComparison.Ordinal))
            return null;
        var end = script.IndexOf('\n', StringComparison.Ordinal);
        var line = (end < 0 ? script : script[..end])[2..].Trim(' ', '\t', '\r');
        var blank = line.AsSpan().IndexOfAny(' ', '\t');
        if (line.Length == 0)
            return null;
        ImmutableArray<string> argv = blank < 0 ? [line] : [line[..blank], line[blank..].Trim(' ', '\t')];
        return new ScriptInterpreter(argv, argv.Length > 1 && InnerCommands.NameOf(argv[0]) == "env" ? BehindEnv(argv[1]) : argv[0]);
    }

    /// <summary>The first word that is neither an option of env nor a variable.</summary>
    private static string BehindEnv(string argument) =>
        argument.Split([' ', '\t'], StringSplitOptions.RemoveEmptyEntries)
            .FirstOrDefault(w => w[0] != '-' && !w.Contains('=', StringComparison.Ordinal)) ?? "env";
}
