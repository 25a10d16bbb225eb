using Cavra.Actors.Sessions;
using Cavra.Actors.Wire;

namespace Cavra.Actors.Runbooks.StepConnectors.Ssh;

/// <summary>How a command gets another account on its host: by sudo or doas, without a terminal.</summary>
/// <param name="Account">The account that it gets.</param>
/// <param name="Method">The program that gives it.</param>
/// <param name="HasPassword">Whether sudo may ask for a password; it is the first line of the input then.</param>
/// <param name="Variables">Names of the variables that hold the step's credentials.</param>
/// <param name="Command">What runs.</param>
internal sealed record Become(string Account, BecomeMethod Method, bool HasPassword, ImmutableArray<string> Variables, StepCommand Command)
{
    // sudo has a helper ask for the password, and the helper gets the prompt as its argument: here it is cat, and the prompt is a pipe that gives
    // the password once. So it stands in no argument, variable or file, and a wrong one counts as one failed login, not as three. The text passes
    // through the login shell, whichever that is: one line, no single quote, and no exclamation mark, which the C shell would replace; octal 41 is
    // one.
    private const string Ask = """
        /bin/sh -c 'IFS= read -r p; d=$(mktemp -d) && mkfifo "$d/in" || exit 1;
         (printf "%s\n" "$p" >"$d/in"; while :; do : >"$d/in"; done) </dev/null >/dev/null 2>&1 & eval "w=\$$(printf "\041")"; p=;
         trap "kill \$w; rm -rf \"\$d\"" EXIT; trap "exit 143" TERM;
         SUDO_ASKPASS=$(command -v cat); CAVRA_ASK=$d/in; export SUDO_ASKPASS CAVRA_ASK; COMMAND; exit $?'
        """;

    /// <summary>Null when the command runs as the account that logs in.</summary>
    public static Become? Of(ConnectorCall call) => call is { Become: { } account, Host: { } host } && account != host.User
        ? new Become(
            account,
            host.BecomeMethod,
            host.BecomeCredential is not null,
            [.. call.Step.Credentials.Select(c => c.Env).OfType<string>()],
            call.Command)
        {
            InputFolder = AllowingLine.GetInputFolder(host.User, account, call.Command),
        }
        : null;

    /// <summary>
    /// Whether a shell of the other account reads the command. Otherwise exactly its words are given to sudo, so that a host can allow just them.
    /// doas drops variables without a word.
    /// </summary>
    public bool UsesShell => NeedsShell(Command, Method, Variables.Length);

    /// <inheritdoc cref="UsesShell"/>
    public static bool NeedsShell(StepCommand command, BecomeMethod method, int variables) =>
        command.Shell || (method == BecomeMethod.Doas && variables > 0);

    /// <summary>Whether to build the script of format level 6. Older API hosts sign only that one, and older workers send it.</summary>
    public bool IsLevel6 { get; init; }

    /// <summary>The preferred folder for the input files of an argument list; null for a random one.</summary>
    public string? InputFolder { get; init; }

    /// <summary>Whether <see cref="SudoScript"/> starts the command.</summary>
    public bool UsesSudoScript => Method == BecomeMethod.Sudo && !IsLevel6;

    /// <summary>The program's name.</summary>
    public string Program => Method.WireName();

    /// <summary>What is started on the host, to read the rest of the input.</summary>
    public string Shell
    {
        get
        {
            if (UsesSudoScript)
                return SudoScript.GetShell(this);
            var shell = UsesShell ? $"{Start} /bin/sh" : "/bin/sh";
            return HasPassword ? Ask.ReplaceLineEndings("").Replace("COMMAND", shell, StringComparison.Ordinal) : shell;
        }
    }

    /// <summary>What stands in front of the command's own words.</summary>
    public string Start => Method == BecomeMethod.Doas ? $"doas -n -u {Account} --"
        : $"sudo {(HasPassword ? "-A -p \"$CAVRA_ASK\"" : "-n")} -u {Account}{Kept} --";

    /// <summary>Asks sudo whether it allows the command that follows, without running it; null where that cannot be asked again.</summary>
    public string? Check => Method == BecomeMethod.Sudo && !HasPassword ? $"sudo -n -l -u {Account} --" : null;

    /// <summary>The option that passes the credentials on, with a leading space; empty if there are none.</summary>
    public string Kept => UsesShell || Variables.IsEmpty ? "" : $" --preserve-env={string.Join(',', Variables)}";
}
