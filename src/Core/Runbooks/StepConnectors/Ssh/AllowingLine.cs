using System.Security.Cryptography;
using Cavra.Actors.Sessions;

namespace Cavra.Actors.Runbooks.StepConnectors.Ssh;

/// <summary>The line of a host's sudoers or doas.conf that allows exactly one command, and nothing beside it.</summary>
public static class AllowingLine
{
    /// <summary>
    /// Returns the folder for the input files of an argument list that runs as another account. sudo-rs and doas allow no wildcards in arguments, so
    /// the name is predictable. It has ten characters, which lines with <c>/tmp/cavra.??????????</c> also match.
    /// </summary>
    public static string GetInputFolder(string user, string account, StepCommand command) =>
        "/tmp/cavra." + Convert.ToHexStringLower(SHA256.HashData(Encoding.UTF8.GetBytes(string.Join('\0', [user, account, .. command.Argv]))))[..10];

    /// <summary>All lines by which a step's command may run, with the variables that hold its credentials; none when no line can say it.</summary>
    /// <param name="path">Where the host has the program; null to take it as written.</param>
    /// <param name="variables">Names of the variables.</param>
    public static IReadOnlyList<string> All(
        BecomeMethod method, string user, string account, StepCommand command, string? path, IReadOnlyCollection<string> variables,
        bool isSudoRs = false)
    {
        var isShell = Become.NeedsShell(command, method, variables.Count);
        var program = isShell ? "/bin/sh" : path ?? command.Argv[0];
        if (Of(method, user, account, program, isShell ? [] : command.Argv[1..], isSudoRs) is not { } line)
            return [];
        line = line.Replace(InputFile.Folder, GetInputFolder(user, account, command), StringComparison.Ordinal);
        return isShell || variables.Count == 0 ? [line] : [line, Variables(program, variables)];
    }

    /// <summary>The line; null when none can say exactly this, such as for an argument with a line feed.</summary>
    /// <param name="user">The account that logs in.</param>
    /// <param name="account">The account that the command gets.</param>
    /// <param name="program">Its path, as the host finds it.</param>
    /// <param name="arguments">Its arguments; a shell that reads a script has none.</param>
    /// <param name="isSudoRs">Whether the host's sudo is sudo-rs, which has its own escaping rules.</param>
    public static string? Of(BecomeMethod method, string user, string account, string program, IReadOnlyList<string> arguments, bool isSudoRs = false)
    {
        if (arguments.Append(program).Any(a => a.AsSpan().IndexOfAny('\n', '\r', '\0') >= 0))
            return null;
        if (method == BecomeMethod.Doas)
            return $"permit nopass {Word(user)} as {Word(account)} cmd {Word(program)} args{string.Concat(arguments.Select(a => " " + Word(a)))}";
        var text = isSudoRs && arguments.Count > 0 ? FormatForSudoRs(arguments) : Arguments(arguments);
        return text is { } args ? $"{Name(user)} ALL=({Name(account)}) NOPASSWD: {Escaped(program)} {args}" : null;
    }

    /// <summary>The line that lets a command keep variables, as the credentials of a step are.</summary>
    private static string Variables(string program, IEnumerable<string> names) =>
        $"Defaults!{Escaped(program)} env_keep += \"{string.Join(' ', names)}\"";

    /// <summary>sudo compares all arguments as one text, joined by blanks, with a pattern.</summary>
    private static string? Arguments(IReadOnlyList<string> arguments)
    {
        if (arguments.Count == 0)
            return "\"\"";
        var text = string.Join(' ', arguments);
        // Its parser takes the first for "no arguments", and blanks at the end away.
        return text is "" or "\"\"" || text[^1] is ' ' or '\t' ? null : Escaped(text);
    }

    /// <summary>sudo-rs splits the rule at white space and compares each argument literally. It rejects wildcards, even escaped ones.</summary>
    private static string? FormatForSudoRs(IReadOnlyList<string> arguments) =>
        arguments[0].StartsWith('^') || arguments[^1] == "\"\""
        || arguments.Any(a => a.Length == 0 || a.Any(c => char.IsWhiteSpace(c) || char.IsControl(c) || c is '*' or '?'))
            ? null
            : string.Concat(string.Join(' ', arguments).Select(c => c is '\\' or ',' or ':' or '=' or '#' ? $"\\{c}" : $"{c}"));

    private static string Escaped(string text)
    {
        var escaped = new StringBuilder();
        for (var i = 0; i < text.Length; i++)
        {
            var isInner = text[i] == ' ' && i > 0 && text[i - 1] != ' ' && text[i + 1] != ' ';
            escaped.Append(text[i] switch
            {
                // Once for the parser, once for the pattern.
                '\\' => @"\\\\",
                '*' or '?' or '[' or ']' or ',' or ':' or '=' or '#' or '\t' => "\\" + text[i],
                ' ' when !isInner => "\\ ",
                // Else the arguments would be a regular expression.
                '^' when i == 0 => "\\^",
                var other => other,
            });
        }

        return escaped.ToString();
    }

    private static string Name(string account) =>
        account.All(c => char.IsAsciiLetterOrDigit(c) || c is '.' or '-' or '_') ? account
            : $"\"{account.Replace("\\", @"\\", StringComparison.Ordinal)}\"";

    private static string Word(string text) => text.Length > 0 && text.All(c => char.IsAsciiLetterOrDigit(c) || c is '.' or '-' or '_' or '/' or '+')
        ? text
        : $"\"{text.Replace("\\", @"\\", StringComparison.Ordinal).Replace("\"", "\\\"", StringComparison.Ordinal)}\"";
}
