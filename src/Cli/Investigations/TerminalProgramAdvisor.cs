using Cavra.Actors.Cli.Editing;
using Cavra.Actors.CommandAnalysis;
using Cavra.Actors.Wire;

namespace Cavra.Actors.Cli.Investigations;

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
        foreach (var call in new TypedLine(line).Calls)
        {
            if (call.Arguments.Any(word => word is "--version" or "--help" or "-V"))
                continue;
            var hasInput = call.HasInput || line.Contains('<', StringComparison.Ordinal);
            if ((FindScreenAlternative(call) ?? (hasInput ? null : FindPromptAlternative(call))) is { } advice)
                throw CliFailureException.WithCode("needs_terminal", $"{call.Program} needs a terminal, so nothing was sent. {advice}", ExitCodes.Usage);
        }
    }

    private static bool IsInHome(string line) => line.Contains(" ~/", StringComparison.Ordinal);

    private static string? FindScreenAlternative(TypedCall call) => (call.Program, call.Arguments) switch
    {
        ("top", _) when !HasOption(call, 'b', "--batch") => "Use: top -b -n 1 | head -n 30",
        ("htop" or "btop", _) or ("atop" or "glances", []) => "Use: top -b -n 1 | head -n 30",
        ("iotop", _) when !HasOption(call, 'b', "--batch") => "Use: sudo iotop -b -o -n 2",
        ("iftop" or "nethogs", _) when !HasOption(call, 't') => "Use: ss -tip",
        ("ncdu", _) when !HasOption(call, 'o') => "Use: du -xh --max-depth=1 DIRECTORY | sort -h",
        ("watch", _) => "Use: while sleep 2; do COMMAND; done",
        ("tmux" or "screen", [] or ["attach" or "a" or "-r" or "-x", ..]) => "For a long job, use: sudo systemd-run COMMAND",
        ("docker" or "podman", ["exec" or "run", "-it" or "-ti", ..]) => "Remove -it, and name the command to run in the container.",
        _ => null,
    };

    private static string? FindPromptAlternative(TypedCall call) => (call.Program, call.Arguments) switch
    {
        ("psql", _) when !HasOption(call, 'c', "--command") && !HasOption(call, 'f', "--file") && !HasOption(call, 'l', "--list") =>
            "Add -c 'SQL', or open a database of the inventory: cavra shell DATABASE",
        ("mysql" or "mariadb", _) when !HasOption(call, 'e', "--execute") => "Add -e 'SQL', or open a database of the inventory: cavra shell DATABASE",
        ("sqlite3", [] or [[not '-', ..]]) or ("redis-cli", []) => "Add the statement as an argument.",
        ("bash" or "sh" or "zsh" or "python" or "python3", []) => "Add -c 'CODE'.",
        ("su", [] or ["-" or "-l"] or ["-" or "-l", _] or [[not '-', ..]]) or ("sudo", ["-i" or "-s"]) => "Use: sudo -u USER COMMAND",
        ("passwd", [] or [[not '-', ..]]) => "Set a password in a runbook, with chpasswd and a credential.",
        ("adduser", [[not '-', ..] name]) => $"Use: sudo useradd -m -s /bin/bash {ShellQuoting.Quote(name)}",
        ("fdisk" or "parted", [[not '-', ..]]) or ("cfdisk", _) => "Use fdisk -l to look, and parted -s to change.",
        ("vi" or "vim" or "nano" or "sudoedit", [] or [[not '-', ..]]) or ("visudo", []) or ("crontab", ["-e", ..]) or ("systemctl", ["edit", ..]) =>
            "Give the editor a line of its own, with one host and a plain path. It then opens on your machine.",
        _ => null,
    };

    internal static bool HasOption(TypedCall call, char letter, params string[] names) => call.Arguments.Any(word =>
        word is ['-', not '-', ..]
            ? word.Contains(letter, StringComparison.Ordinal)
            : names.Any(name => word.StartsWith(name, StringComparison.Ordinal)));
}
