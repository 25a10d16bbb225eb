using Cavra.Actors.Runbooks.Pages;

namespace Cavra.Actors.Runbooks.Notebooks;

/// <summary>Explains how a command behaves differently in a notebook than in a terminal.</summary>
internal static class CommandWarnings
{
    /// <summary>The default timeout for a command that never exits, such as <c>tail -f</c>.</summary>
    public const string ShortTimeout = "30s";

    public static bool NeverExits(string command) => MarkdownRunbookHeuristics.GetCommandLines(command).Any(MarkdownRunbookHeuristics.NeverExits);

    /// <summary>Returns a warning about the command, or null.</summary>
    public static string? Describe(string command)
    {
        var lines = MarkdownRunbookHeuristics.GetCommandLines(command).ToList();
        if (lines.Exists(MarkdownRunbookHeuristics.OpensShell))
            return "This command opens an interactive shell, but blocks run without a terminal. Later commands will not run inside that shell. "
                + "To run them on another machine, change the target. To run a command in a container or as another user, edit that command.";
        if (lines.Zip(lines.Skip(1)).Any(pair => StartsDialog(pair.First) && !StartsDialog(pair.Second)))
            return "This block starts an interactive client, but blocks run without a terminal. The lines after it run in the shell, not in "
                + "the client. Edit the command to pipe those lines to the client, or run it yourself.";
        if (NeverExits(command))
            return $"This command does not exit by itself. Cavra stops it when the timeout expires ({ShortTimeout} by default) and marks the run as failed.";
        if (SecretOutputDetector.PrintsSecret(command))
            return "This command may print a secret. Its output is stored, and only secrets that match a redaction rule are masked.";
        if (MarkdownRunbookHeuristics.GetManualOnlyReason(command) is not null)
            return "This command is interactive, but blocks run without a terminal or input. Edit the command so that it does not prompt, or run it yourself.";
        return ShellDefinitionCollector.Analyze(command) is { LastingSetting: { } setting } ? $"`{setting}` applies only to this block." : null;
    }

    /// <summary>Returns a warning about a character that a word processor probably inserted, or null.</summary>
    public static string? DescribeTypography(string command) => TypographyDetector.FindCharacter(command) is { } character
        ? $"This command contains {character}, which the shell treats as an ordinary letter. Edit the command to use the ASCII character."
        : null;

    private static bool StartsDialog(string line) =>
        line.Split(' ')[0] is "telnet" or "ftp" or "sftp" && !line.Contains("<<", StringComparison.Ordinal);
}
