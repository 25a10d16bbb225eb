namespace Cavra.Actors.Importers;

/// <summary>Converts secrets in an imported file to credentials that the user must save. Secret values are never copied.</summary>
internal static class Secrets
{
    /// <summary>Returns a credential reference for a secret and reports that the credential must be saved.</summary>
    internal static SecretReference Reference(string name, int line, RunbookDraft draft)
    {
        var safe = DraftInput.NameOf(name);
        // Prefix the variable name, because a credential may not set variables such as `PATH`.
        var secret = new SecretReference("cred-" + safe.Trim('_').Replace('_', '-').ToLowerInvariant(), "SECRET_" + safe.ToUpperInvariant());
        draft.Miss(line, $"the secret {name}", $"save it as the credential {secret.Credential}; steps read it from ${secret.Variable}");
        return secret;
    }
}
