using Cavra.Actors.Redaction.Secrets;
using Cavra.Actors.Redaction.Settings;

namespace Cavra.Actors.Redaction;

/// <summary>Judges a named value, such as an environment variable or one key of a Kubernetes Secret.</summary>
public static class SecretFieldRules
{
    /// <summary>Returns whether the name alone says that the value is a secret, as <c>DB_PASSWORD</c> does.</summary>
    public static bool IsSecretName(string name) => SettingNameClassifier.Classify(name) == Secrecy.Certain;

    /// <summary>Returns whether a value among ordinary settings is a secret.</summary>
    public static bool IsSecret(string name, string value) => SettingValueClassifier.IsSecret(value, SettingNameClassifier.Classify(name));

    /// <summary>Returns whether a value among secrets is only a certificate, or a plain name or address.</summary>
    public static bool IsPublic(string name, ReadOnlySpan<byte> value)
    {
        if (value.StartsWith("-----BEGIN CERTIFICATE-----"u8))
            return value.IndexOf("PRIVATE KEY"u8) < 0;
        return CredentialFieldClassifier.ClassifyByName(name) == CredentialFieldKind.Public
            && CredentialFieldSelector.IsPublicValue(value.TrimEnd((byte)'\n')) && !value.ContainsAnyInRange((byte)'A', (byte)'Z');
    }
}
