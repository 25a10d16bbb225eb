using System.Collections.Frozen;
using System.Text.RegularExpressions;
using Cavra.Actors.CommandAnalysis;
using Cavra.Actors.Redaction;

namespace Cavra.Actors.Cli.Runs.AdHoc;

/// <summary>Decides whether piped input is read and sent with a command.</summary>
internal static partial class StdinRules
{
    private const int MaxGuessableBytes = 1024;

    /// <summary>Programs that never read standard input.</summary>
    private static readonly FrozenSet<string> NonReaders = FrozenSet.Create(
        StringComparer.Ordinal,
        "df", "dmesg", "echo", "false", "free", "hostname", "id", "journalctl", "ls", "lsblk", "lsof", "mkdir", "netstat", "nproc", "pgrep", "ping",
        "printf", "ps", "pwd", "sleep", "stat", "systemctl", "test", "touch", "true", "uname", "uptime", "vmstat", "w", "which", "who", "whoami");

    /// <summary>Programs that read standard input only if no operand names a file.</summary>
    private static readonly FrozenSet<string> FileReaders = FrozenSet.Create(
        StringComparer.Ordinal, "base64", "cat", "du", "head", "md5sum", "sha256sum", "tail", "wc", "zcat");

    /// <summary>
    /// Returns whether the command might read standard input. If it cannot, the CLI leaves the input unread for the calling script, such as
    /// a <c>while read</c> loop.
    /// </summary>
    internal static bool MayReadStdin(string command) => command.AsSpan().ContainsAny("`(<")
        || !CommandSeparatorRegex().Split(command).Where(list => !string.IsNullOrWhiteSpace(list)).All(list => IgnoresInput(list.Split('|')[0]));

    /// <summary>Returns whether an argument such as <c>-</c> names standard input. Without input, the command would store empty data.</summary>
    internal static bool NamesStdin(string command) => command.Split(' ').Any(word => IsStdinArgument(word.Trim('\'')));

    /// <summary>Refuses input that the command cannot get, or must not.</summary>
    internal static void Check(string? command, byte[] input)
    {
        if (command is null) throw CreateNotDeliveredError("runbook steps cannot read standard input");
        if (command.StartsWith("#!", StringComparison.Ordinal)) throw CreateNotDeliveredError("the command is a script that starts with #!");
        if (input.Length <= MaxGuessableBytes && HardcodedSecretFinding.FindSecrets(Encoding.UTF8.GetString(input)).FirstOrDefault() is { } secret)
        {
            throw CreateNotDeliveredError(
                $"line {secret.Line} contains a secret, which a viewer of the run could guess from the input's hash",
                "Save the secret as a credential and use it in a runbook");
        }
    }

    /// <summary>Creates the error for standard input that cannot be sent with the command.</summary>
    internal static CliFailureException CreateNotDeliveredError(
        string reason, string fix = "Copy it to the host with `cavra cp FILE HOST:PATH`") => new(
        $"stdin_not_delivered: standard input cannot be sent because {reason}. Nothing was run. {fix}, or add --no-stdin to run without it.",
        ExitCodes.Usage);

    private static bool IgnoresInput(string command)
    {
        if (PlainCommandParser.Parse(command) is not [var path, ..] words)
            return false;
        if (words.Any(IsStdinArgument)) return false;
        var program = Path.GetFileName(path);
        return NonReaders.Contains(program) || (FileReaders.Contains(program) && words.Skip(1).Any(word => word.StartsWith('/')));
    }

    private static bool IsStdinArgument(string word) =>
        word == "-" || word.EndsWith("=-", StringComparison.Ordinal) || StdinDeviceRegex().IsMatch(word);

    [GeneratedRegex(@"[;&\n]|\|\|", RegexOptions.None, Timeout.Infinite)]
    private static partial Regex CommandSeparatorRegex();

    [GeneratedRegex("/dev/stdin|/fd/0", RegexOptions.None, Timeout.Infinite)]
    private static partial Regex StdinDeviceRegex();
}
