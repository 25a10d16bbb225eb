using System.Security.Cryptography;
using Cavra.Actors.Sessions;

namespace Cavra.Actors.Hosts.Scripts.Ssh;

/// <summary>Formats a sudoers or <c>doas.conf</c> rule that allows exactly one command.</summary>
public static class SudoRuleFormatter
{
    /// <summary>
    /// Returns the directory for the input files of an argument list that runs as another user. The name is deterministic, because sudo-rs
    /// and doas allow no wildcards in arguments. Its suffix has ten characters, so rules with <c>/tmp/cavra.??????????</c> also match.
    /// </summary>
    public static string GetInputFolder(string user, string account, StepCommand command) =>
        "/tmp/cavra." + Convert.ToHexStringLower(SHA256.HashData(Encoding.UTF8.GetBytes(string.Join('\0', [user, account, .. command.Argv]))))[..10];

    /// <summary>
    /// Returns the rules that allow a step's command and preserve its credential variables. Returns an empty list if no rule can express
    /// the command.
    /// </summary>
    /// <param name="path">The program's path on the host, or null to use the name in the command.</param>
    /// <param name="variables">The names of the credential environment variables.</param>
    public static IReadOnlyList<string> FormatRulesForCommand(
        BecomeMethod method, string user, string account, StepCommand command, string? path, IReadOnlyCollection<string> variables,
        bool isSudoRs = false)
    {
        var isShell = PrivilegeEscalation.NeedsShell(command, method, variables.Count);
        var program = isShell ? "/bin/sh" : path ?? command.Argv[0];
        if (FormatRule(method, user, account, program, isShell ? [] : command.Argv[1..], isSudoRs) is not { } line)
            return [];
        line = line.Replace(InputFile.Folder, GetInputFolder(user, account, command), StringComparison.Ordinal);
        return isShell || variables.Count == 0 ? [line] : [line, FormatEnvKeepRule(program, variables)];
    }

    /// <summary>
    /// Formats the rule for one command. Returns null if no rule can match it exactly, for example if an argument contains a line feed.
    /// </summary>
    /// <param name="user">The login user.</param>
    /// <param name="account">The user that the command runs as.</param>
    /// <param name="program">The program's path on the host.</param>
    /// <param name="arguments">The program's arguments. Empty for a shell that reads a script.</param>
    /// <param name="isSudoRs">Whether the host uses sudo-rs, which has different escaping rules.</param>
    public static string? FormatRule(
        BecomeMethod method, string user, string account, string program, IReadOnlyList<string> arguments, bool isSudoRs = false)
    {
        if (arguments.Append(program).Any(a => a.AsSpan().IndexOfAny('\n', '\r', '\0') >= 0))
            return null;
        if (method == BecomeMethod.Doas)
            return $"permit nopass {QuoteDoasArgument(user)} as {QuoteDoasArgument(account)} cmd {QuoteDoasArgument(program)} args{string.Concat(arguments.Select(a => " " + QuoteDoasArgument(a)))}";
        var text = isSudoRs && arguments.Count > 0 ? FormatSudoRsArguments(arguments) : FormatSudoArguments(arguments);
        return text is { } args ? $"{QuoteSudoersUser(user)} ALL=({QuoteSudoersUser(account)}) NOPASSWD: {EscapeForSudoers(program)} {args}" : null;
    }

    /// <summary>Formats the <c>env_keep</c> rule that preserves a step's credential variables for a command.</summary>
    private static string FormatEnvKeepRule(string program, IEnumerable<string> names) =>
        $"Defaults!{EscapeForSudoers(program)} env_keep += \"{string.Join(' ', names)}\"";

    /// <summary>
    /// Formats arguments for a sudoers rule. sudo joins all arguments with spaces and matches the result against one pattern.
    /// </summary>
    private static string? FormatSudoArguments(IReadOnlyList<string> arguments)
    {
        if (arguments.Count == 0)
            return "\"\"";
        var text = string.Join(' ', arguments);
        // The sudoers parser reads `""` as no arguments and strips trailing whitespace, so these cases cannot be expressed.
        return text is "" or "\"\"" || text[^1] is ' ' or '\t' ? null : EscapeForSudoers(text);
    }

    /// <summary>
    /// Formats arguments for sudo-rs, which splits the rule at whitespace and compares each argument literally. It rejects wildcards, even
    /// escaped ones.
    /// </summary>
    private static string? FormatSudoRsArguments(IReadOnlyList<string> arguments) =>
        arguments[0].StartsWith('^') || arguments[^1] == "\"\""
        || arguments.Any(a => a.Length == 0 || a.Any(c => char.IsWhiteSpace(c) || char.IsControl(c) || c is '*' or '?'))
            ? null
            : string.Concat(string.Join(' ', arguments).Select(c => c is '\\' or ',' or ':' or '=' or '#' ? $"\\{c}" : $"{c}"));

    private static string EscapeForSudoers(string text)
    {
        var escaped = new StringBuilder();
        for (var i = 0; i < text.Length; i++)
        {
            var isSingleSpace = text[i] == ' ' && i > 0 && text[i - 1] != ' ' && text[i + 1] != ' ';
            escaped.Append(text[i] switch
            {
                // Escape a backslash twice: once for the sudoers parser and once for pattern matching.
                '\\' => @"\\\\",
                '*' or '?' or '[' or ']' or ',' or ':' or '=' or '#' or '\t' => "\\" + text[i],
                ' ' when !isSingleSpace => "\\ ",
                // A leading `^` would make sudo treat the arguments as a regular expression.
                '^' when i == 0 => "\\^",
                var other => other,
            });
        }

        return escaped.ToString();
    }

    private static string QuoteSudoersUser(string account) =>
        account.All(c => char.IsAsciiLetterOrDigit(c) || c is '.' or '-' or '_') ? account
            : $"\"{account.Replace("\\", @"\\", StringComparison.Ordinal)}\"";

    private static string QuoteDoasArgument(string text) =>
        text.Length > 0 && text.All(c => char.IsAsciiLetterOrDigit(c) || c is '.' or '-' or '_' or '/' or '+')
            ? text
            : $"\"{text.Replace("\\", @"\\", StringComparison.Ordinal).Replace("\"", "\\\"", StringComparison.Ordinal)}\"";
}
