namespace Cavra.Actors.Importers;

/// <summary>Secrets of a file become credentials that a person stores; their values are never copied.</summary>
internal static class Secrets
{
    /// <summary>The reference for a secret of that name, which is named as missing.</summary>
    internal static SecretReference Reference(string name, int line, RunbookDraft draft)
    {
        var safe = DraftInput.NameOf(name);
        // A variable such as PATH may not be set by a credential.
        var secret = new SecretReference("cred-" + safe.Trim('_').Replace('_', '-').ToLowerInvariant(), "SECRET_" + safe.ToUpperInvariant());
        draft.Miss(line, $"the secret {name}", $"save it as the credential {secret.Credential}; steps read it from ${secret.Variable}");
        return secret;
    }
}
