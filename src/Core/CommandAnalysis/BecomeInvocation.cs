namespace Cavra.Actors.CommandAnalysis;

/// <summary>The parsed arguments of a <c>sudo</c> or <c>doas</c> command.</summary>
/// <param name="Account">The user that the inner command runs as.</param>
/// <param name="CommandIndex">The index of the inner command in the argument list.</param>
/// <param name="AssignedVariables">The environment variables that are set or preserved.</param>
internal sealed record BecomeInvocation(string Account, int CommandIndex, IReadOnlyList<string> AssignedVariables)
{
    /// <summary>The default user when none is specified.</summary>
    public const string Root = "root";

    private const string PreserveEnvPrefix = "--preserve-env=";

    public static bool IsSudoOrDoas(string program) => program is "sudo" or "doas";

    /// <summary>
    /// Parses the arguments. Returns null if there is no inner command, or if an option changes more than the user, such as the shell,
    /// directory or host.
    /// </summary>
    public static BecomeInvocation? Parse(string program, IReadOnlyList<ShellWord> arguments)
    {
        var account = Root;
        var assigned = new List<string>();
        for (var i = 0; i < arguments.Count; i++)
        {
            var word = arguments[i];
            if (word.Dynamic)
                return null;
            if (word.Text == "--")
                return CreateInvocation(i + 1);
            if (ParseAccountOption(program, word.Text) is { } inlineAccount)
            {
                if (inlineAccount.Length == 0 && (++i == arguments.Count || arguments[i].Dynamic))
                    return null;
                account = inlineAccount.Length == 0 ? arguments[i].Text : inlineAccount;
            }
            else if (word.Text.StartsWith('-'))
            {
                if (!IsSafeOption(program, word.Text, assigned))
                    return null;
            }
            else if (program == "sudo" && word.Text.IndexOf('=', StringComparison.Ordinal) is var equalsIndex and > 0)
            {
                assigned.Add(word.Text[..equalsIndex]);
            }
            else
            {
                return CreateInvocation(i);
            }
        }

        return null;

        BecomeInvocation? CreateInvocation(int commandIndex) =>
            commandIndex < arguments.Count && AccountNameValidator.IsValid(account) ? new BecomeInvocation(account, commandIndex, assigned) : null;
    }

    /// <summary>
    /// Returns the user that an option names, an empty string if the user is the next argument, or null for any other option.
    /// </summary>
    private static string? ParseAccountOption(string program, string option) => option switch
    {
        "-u" => "",
        "--user" when program == "sudo" => "",
        ['-', 'u', .. var name] => name,
        _ when program == "sudo" && option.StartsWith("--user=", StringComparison.Ordinal) => option["--user=".Length..],
        _ => null,
    };

    private static bool IsSafeOption(string program, string option, List<string> assigned)
    {
        if (program != "sudo")
            return option == "-n";
        if (option.StartsWith(PreserveEnvPrefix, StringComparison.Ordinal))
            assigned.AddRange(option[PreserveEnvPrefix.Length..].Split(','));
        return option is "-n" or "-E" or "-H" or "-nE" or "-nH" or "-En" or "-Hn" or "--non-interactive" or "--preserve-env" or "--set-home"
            || option.StartsWith(PreserveEnvPrefix, StringComparison.Ordinal);
    }
}
