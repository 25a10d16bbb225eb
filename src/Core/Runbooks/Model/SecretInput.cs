using System.Text.RegularExpressions;

namespace Cavra.Actors.Runbooks.Model;

/// <summary>An input that asks for a secret, although everybody who sees a run sees its inputs.</summary>
public static partial class SecretInput
{
    /// <summary>What to say where somebody may be about to give one.</summary>
    public const string Advice =
        "Anyone who can view the run can see this value. Save secrets as credentials and list them under the step's 'credentials'";

    /// <summary>Whether an input of this name is likely a secret: <c>password</c>, <c>apiToken</c>, but no <c>password_file</c>.</summary>
    public static bool IsNamed(string name) => Name().IsMatch(name);

    // The console has the same in src/Console/src/executions/Inputs.tsx.
    [GeneratedRegex(
        "(password|passwd|passphrase|passcode|secret|token|(^|[_-])(pass|pwd)|(api|access|private|secret|auth|encryption)[_-]?key)$",
        RegexOptions.IgnoreCase | RegexOptions.CultureInvariant | RegexOptions.ExplicitCapture,
        matchTimeoutMilliseconds: 1000
    )]
    private static partial Regex Name();
}
