using System.Collections.Frozen;
using System.Text.RegularExpressions;
using Cavra.Actors.Hosts.Prompts;
using Cavra.Actors.Sessions;

namespace Cavra.Actors.Hosts.Terminals;

/// <summary>Classifies shell variables by name: which can be carried, which affect every command, and which hold secrets.</summary>
public static class ShellVariableRules
{
    /// <summary>The variable that <c>cd -</c> reads.</summary>
    internal const string PreviousDirectory = "OLDPWD";

    // Variables that the shell maintains itself.
    private static readonly FrozenSet<string> ShellManagedNames = CreateSet(
        "_ RANDOM SRANDOM SECONDS LINENO PIPESTATUS FUNCNAME EPOCHREALTIME EPOCHSECONDS HISTCMD SHELLOPTS PPID SHLVL DIRSTACK GROUPS UID EUID");

    // Variables that take effect without `export`, because the shell reads them or a login has usually exported them.
    private static readonly FrozenSet<string> MachineNames = CreateSet(
        "PWD (umask) PATH HOME USER LOGNAME SHELL TERM LANG LANGUAGE TZ TMPDIR IFS CDPATH GLOBIGNORE EXECIGNORE POSIXLY_CORRECT ENV BASH_ENV PS4");

    /// <summary>Returns whether the name is valid in shell state. Names are inserted into scripts, so nothing else is accepted.</summary>
    public static bool CanCarry(string name) => name is ShellVariable.Umask or "BASH_ENV" || IsPromptSetting(name)
        || (NameRegex.IsMatch(name) && !ShellManagedNames.Contains(name)
            && !name.StartsWith("BASH", StringComparison.Ordinal) && !name.StartsWith("cavra_", StringComparison.Ordinal));

    /// <summary>Returns whether the name refers to state that only the lines of a shell carry.</summary>
    public static bool IsPromptSetting(string name) =>
        name is ShellVariable.Stack or ShellVariable.Functions or ShellVariable.Dropped or ShellVariable.Exit || ShellOptions.IsOption(name);

    /// <summary>Returns whether the variable affects commands that do not name it, even if it is not exported.</summary>
    internal static bool IsMachineSetting(string name) => MachineNames.Contains(name)
        || name.StartsWith("LC_", StringComparison.Ordinal) || name.EndsWith("_proxy", StringComparison.OrdinalIgnoreCase);

    /// <summary>Returns whether the name suggests a secret. Matches <c>ADMIN_PW</c> and <c>apiToken</c>, but not <c>TOKEN_FILE</c>.</summary>
    public static bool IsSecretName(string name) => name is not (ShellVariable.Directory or PreviousDirectory) && SecretNameRegex.IsMatch(name);

    /// <summary>Returns whether the script assigns the variable from a command that reads or generates a secret.</summary>
    public static bool IsAssignedFromSecretSource(string script, string name) =>
        script.Replace("\\\n", " ", StringComparison.Ordinal).Replace("|\n", "| ", StringComparison.Ordinal)
            .Replace("(\n", "( ", StringComparison.Ordinal).Split('\n').Where(line => SecretSourceRegex.IsMatch(line))
            .Any(line => SubstitutionAssignmentRegex.Matches(line).Any(match => match.Groups["name"].Value == name));

    private static FrozenSet<string> CreateSet(string words) => words.Split(' ').ToFrozenSet(StringComparer.Ordinal);

    private static BoundedRegex NameRegex => field ??= new(@"\A[A-Za-z_][A-Za-z0-9_]{0,127}\z");

    private static BoundedRegex SecretNameRegex => field ??= new(
        "(password|passwd|passphrase|passcode|secret|token|credentials?|cookie|jwt|(api|access|private|secret|auth|encryption|unseal)_?key"
            + "|(^|_)(pass|pw|pwd|pin|otp|auth|creds?)|(db|pg|root|admin)(pass|pw|pwd))(_?([0-9]+|b64|base64|old|new|value))?$",
        RegexOptions.IgnoreCase | RegexOptions.CultureInvariant | RegexOptions.ExplicitCapture);

    private static BoundedRegex SecretSourceRegex => field ??= new(
        @"\b(get\s+secrets?|vault\s+(read|kv|login|token)|credhub\s+get|(go)?pass\s+show|get-secret-value|secrets\s+versions\s+access|with-decryption"
            + @"|(get|access|identity|create|auth)[- ]token|get-login-password|openssl\s+rand|pwgen|sops)\b|/dev/u?random|/run/cavra/credentials/",
        RegexOptions.ExplicitCapture);

    private static BoundedRegex SubstitutionAssignmentRegex => field ??= new("""\b(?<name>\w+)="?(\$\(|`)""", RegexOptions.ExplicitCapture);
}
