namespace Cavra.Actors.Importers;

/// <summary>Converts secrets in an imported file to credentials that the user must save. Secret values are never copied.</summary>
internal static class SecretReferenceFactory
{
    /// <summary>Returns a credential reference for a secret and reports that the credential must be saved.</summary>
    internal static SecretReference CreateAndReport(string name, int line, RunbookDraft draft)
    {
        var safeName = DraftInput.SanitizeName(name);
        // Prefix the variable name, because a credential may not set variables such as `PATH`.
        var secret = new SecretReference("cred-" + safeName.Trim('_').Replace('_', '-').ToLowerInvariant(), "SECRET_" + safeName.ToUpperInvariant());
        draft.ReportMissing(line, $"the secret {name}", $"save it as the credential {secret.Credential}; steps read it from ${secret.Variable}");
        return secret;
    }
}
