using System.Text.RegularExpressions;

namespace Cavra.Actors.Runbooks.Loading;

/// <summary>Detects inputs that appear to request a secret. Anyone who can view a run can see its inputs.</summary>
public static partial class SecretInputDetector
{
    /// <summary>The warning shown when a user may be about to enter a secret as an input.</summary>
    public const string WarningMessage =
        "Anyone who can view the run can see this value. Save secrets as credentials and list them under the step's 'credentials'";

    /// <summary>
    /// Returns whether an input name suggests a secret. Matches <c>password</c> and <c>apiToken</c>, but not <c>password_file</c>.
    /// </summary>
    public static bool IsSecretLikeName(string name) => SecretNameRegex().IsMatch(name);

    // Keep this pattern in sync with the copy in `src/Console/src/executions/Inputs.tsx`.
    [GeneratedRegex(
        "(password|passwd|passphrase|passcode|secret|token|(^|[_-])(pass|pwd)|(api|access|private|secret|auth|encryption)[_-]?key)$",
        RegexOptions.IgnoreCase | RegexOptions.CultureInvariant | RegexOptions.ExplicitCapture, Timeout.Infinite)]
    private static partial Regex SecretNameRegex();
}
