using Cavra.Actors.CommandAnalysis;
using Cavra.Actors.CommandAnalysis.Reading;
using Cavra.Actors.CommandAnalysis.Spelling;

namespace Cavra.Actors.Policy.Folders;

/// <summary>The word of a command that names the file to run: the program, or the file that a shell runs or sources.</summary>
/// <param name="Reader">The shell or builtin that reads the file, or null if the file is the program.</param>
internal sealed record ScriptStart(ShellWord File, IReadOnlyList<ShellWord> Arguments, string? Reader)
{
    public static bool IsSource(string? program) => program is "source" or ".";

    /// <summary>Returns null if the command runs no file that could be a script.</summary>
    public static ScriptStart? Find(AnalyzedCommand command)
    {
        if (command.ComputedName is { } computed)
            return new(computed, command.Arguments, Reader: null);
        if (IsSource(command.Program))
            return FromOperand(command, 0);
        if (CommandAnalyzer.IsShell(command.Program))
        {
            var runsNoFile = EmbeddedCommandScanner.IsShellWithCode(command.Program, command.Arguments) || ReadOnlyCommandCatalog.IsCheck(command);
            return runsNoFile ? null : FromOperand(command, CountOptions(command));
        }

        var isSystemProgram = command.Path == command.Program && EmbeddedCommandScanner.IsWellKnown(command.Program);
        return isSystemProgram ? null : new(new(command.Path), command.Arguments, Reader: null);
    }

    private static ScriptStart? FromOperand(AnalyzedCommand command, int index) =>
        index < command.Arguments.Count ? new(command.Arguments[index], [.. command.Arguments.Skip(index + 1)], command.Program) : null;

    private static int CountOptions(AnalyzedCommand shell)
    {
        var index = 0;
        while (index < shell.Arguments.Count && shell.Arguments[index].Text is ['-' or '+', ..] option)
            index += option is [_, not '-', .., 'o' or 'O'] or [_, 'o' or 'O'] or "--rcfile" or "--init-file" ? 2 : 1;
        return index;
    }
}
