using Cavra.Actors.Cli.Editing;
using Cavra.Actors.CommandAnalysis;

namespace Cavra.Actors.Cli.Runs.AdHoc;

/// <summary>Recognizes programs that need a terminal, so that nobody approves a command that could only hang or fail.</summary>
internal static class TerminalProgramAdvisor
{
    /// <summary>Returns what the line opens in an editor, if it does nothing else.</summary>
    internal static EditTarget? FindEdit(string line, string? user, string? directory)
    {
        if (line.Split(' ', 2) is [var assignment, var rest] && assignment.Split('=') is ["EDITOR" or "VISUAL" or "SYSTEMD_EDITOR", _])
            line = rest;
        if (PlainCommandParser.Parse(line.Replace(" ~/", " ./", StringComparison.Ordinal)) is not { } words)
            return null;
        if (words is ["sudo", "-e", var path])
            return EditTarget.ForFile(path, "root", directory);
        return new TypedLine(line).Calls is [var call]
            ? EditTarget.FromCommand([.. words.TakeLast(call.Words.Count)], call.SudoUser ?? user, IsInHome(line) ? null : directory)
            : null;
    }

    /// <exception cref="CliFailureException">The line starts such a program.</exception>
    internal static void RefuseIfInteractive(string line)
    {
        if (InteractiveProgramFinder.FindProblem(line) is { } problem)
            throw CliFailureException.WithCode("needs_terminal", problem, ExitCodes.Usage);
    }

    private static bool IsInHome(string line) => line.Contains(" ~/", StringComparison.Ordinal);
}
