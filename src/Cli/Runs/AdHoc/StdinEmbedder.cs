using System.Collections.Frozen;
using System.Text.RegularExpressions;
using System.Text.Unicode;
using Cavra.Actors.CommandAnalysis;
using Cavra.Actors.Redaction;
using Cavra.Actors.Runbooks;

namespace Cavra.Actors.Cli.Runs.AdHoc;

/// <summary>Embeds piped input in the command text, so that policy evaluates it, approvers see it and the digest covers it.</summary>
internal static partial class StdinEmbedder
{
    private const string Delimiter = "CAVRA_STDIN";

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

    /// <summary>
    /// Returns a shell command that runs <paramref name="command"/> with the exact bytes of <paramref name="input"/> as its standard input.
    /// </summary>
    internal static string EmbedInput(string command, byte[] input)
    {
        var text = Utf8.IsValid(input) ? Encoding.UTF8.GetString(input) : null;
        if (text is null || text.Any(c => char.IsControl(c) && c is not ('\n' or '\t' or '\r')))
            throw CreateNotDeliveredError("the data is not text");
        if (HardcodedSecretFinding.FindSecrets(text).FirstOrDefault() is { } secret)
            throw CreateNotDeliveredError(
                $"line {secret.Line} contains a secret, which would be visible to anyone who can view the run", "Save the secret as a credential and use it in a runbook");
        if (command.StartsWith("#!", StringComparison.Ordinal)) throw CreateNotDeliveredError("the command is a script that starts with #!");

        var target = PlainCommandParser.Parse(command) is null ? $"{{\n{command.Trim()}\n}}" : command.Trim();
        var attached = text.EndsWith('\n') && !NeedsEscapeRegex.IsMatch(text)
            ? $"{target} <<'{Delimiter}'\n{text}{Delimiter}"
            : $"printf '%b' '{EscapeForPrintf(text)}' | {target}";
        return attached.Length <= AdHocCommand.MaxTextLength ? attached : throw CreateNotDeliveredError(
            $"the data would make the command longer than {AdHocCommand.MaxTextLength} characters");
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
        if (words.Any(word => word == "-" || word.EndsWith("=-", StringComparison.Ordinal) || StdinDeviceRegex().IsMatch(word))) return false;
        var program = Path.GetFileName(path);
        return NonReaders.Contains(program) || (FileReaders.Contains(program) && words.Skip(1).Any(word => word.StartsWith('/')));
    }

    /// <summary>Escapes text for use as a single-quoted argument of <c>printf '%b'</c>.</summary>
    private static string EscapeForPrintf(string text) => NeedsEscapeRegex
        .Replace(text.Replace(@"\", @"\\", StringComparison.Ordinal), match => EscapeBytes(match.Value))
        .Replace("'", EscapeBytes("'"), StringComparison.Ordinal);

    private static string EscapeBytes(string text) =>
        text == "\r" ? @"\r" : string.Concat(Encoding.UTF8.GetBytes(text).Select(b => @"\0" + Convert.ToString(b, 8).PadLeft(3, '0')));

    /// <summary>
    /// Matches invisible characters, and the first character of text that would be read as a placeholder, a template or a reserved name.
    /// </summary>
    private static BoundedRegex NeedsEscapeRegex => field ??= new(
        @"[\r\p{Cf}\p{Co}\p{Zl}\p{Zp}]|<(?=[A-Za-z][A-Za-z0-9_-]*>)|\{(?=\{ *[A-Za-z_])|C(?=AVRA_STDIN)|c(?=avra_input_)");

    [GeneratedRegex(@"[;&\n]|\|\|", RegexOptions.None, Timeout.Infinite)]
    private static partial Regex CommandSeparatorRegex();

    [GeneratedRegex("/dev/stdin|/fd/0", RegexOptions.None, Timeout.Infinite)]
    private static partial Regex StdinDeviceRegex();
}
