using Cavra.Actors.CommandAnalysis.Values;

namespace Cavra.Actors.CommandAnalysis.Spelling;

/// <summary>Follows <c>cd</c> through the commands of one script. In case of doubt, the directory is unknown.</summary>
internal sealed class WorkingDirectoryTracker(string? directory)
{
    private const int MaxPathLength = 4096;

    private string? _directory = directory;
    private ShellFlowBlock? _block;

    /// <summary>Returns whether the command that a program starts certainly runs in the program's own directory.</summary>
    public static bool IsKeptBy(string program, IReadOnlyList<ShellWord> arguments) => program switch
    {
        "sudo" or "doas" => BecomeInvocation.Parse(program, arguments) is not null,
        "env" => arguments is not [{ Text: ['-', ..] }, ..],
        "timeout" or "nice" or "ionice" or "nohup" or "time" or "flock" or "stdbuf" or "setsid" or "exec" or "command" or "busybox" => true,
        _ => CommandAnalyzer.IsShell(program),
    };

    /// <summary>Moves to the next command, and returns the directory in which it starts, or null.</summary>
    public string? Advance(ScriptCommand command)
    {
        if (command.Site is not { Block.Function: null } site)
            return null;
        if (site.Position > _block?.End)
            _directory = null;
        var current = _directory;
        if (command.Words is [var program, ..] && MayChangeDirectory(program.Text, command))
        {
            _directory = program.Text is "cd" or "pushd" && command.Words.Count > 1 ? Resolve(command.Words[^1]) : null;
            _block = site.Block;
        }

        return current;
    }

    private static bool MayChangeDirectory(string program, ScriptCommand command) =>
        program is "cd" or "pushd" or "popd" or "eval" or "source" or "." || command.Scope.Defined.Contains(program)
        || command.Words is [{ Text: "command" or "builtin" }, { Text: "cd" }, ..];

    private string? Resolve(ShellWord target)
    {
        if (target.Dynamic || target.Text is [] or ['-' or '+', ..])
            return null;
        if (target.Text[0] == '/')
            return target.Text;
        return _directory is { Length: < MaxPathLength } ? $"{_directory}/{target.Text}" : null;
    }
}
