using Cavra.Actors.Hosts.Programs;

namespace Cavra.Actors.Hosts.Inspections;

internal enum ScriptUseKind
{
    /// <summary>A file that is run by itself. Without a slash, its name is looked up in <c>PATH</c>.</summary>
    Program,

    /// <summary>A file that another program reads and runs.</summary>
    File,

    /// <summary>Code in an argument. It is for a shell, or else computed.</summary>
    ShellCode,

    /// <summary>The call's standard input.</summary>
    Input,
}

/// <summary>Some code that a call runs.</summary>
/// <param name="Word">The file or the code. Null for the input.</param>
internal sealed record ScriptUse(ScriptUseKind Kind, HostWord? Word)
{
    /// <summary>For the input, the program that runs it.</summary>
    public string Reader { get; private init; } = "";

    public bool IsSourced { get; init; }

    /// <summary>The user that a wrapper switches to, if that is known.</summary>
    public string? Account { get; init; }

    public bool HasOtherHome { get; init; }

    /// <summary>Whether a wrapper has left the command's directory.</summary>
    public bool IsInOtherDirectory { get; init; }

    /// <summary>Whether the call's input becomes arguments, which can name the script.</summary>
    public bool GetsInputAsArguments { get; init; }

    /// <summary>The unknown program that may run the code, or null.</summary>
    public string? Launcher { get; init; }

    public static ScriptUse ForInput(string reader) => new(ScriptUseKind.Input, null) { Reader = reader };
}
