using System.Buffers;
using System.Collections.Frozen;

namespace Cavra.Actors.Clouds;

/// <summary>Tells the secrets of a key file from its settings, whose masks would hide ordinary output. In doubt, a value is a secret.</summary>
public static class CloudKeySecrets
{
    private const int MinMaskedLength = 4;
    private const int MaxWordLength = 12;
    private const int MaxNumberLength = 5;
    private const int MaxSettingLength = 200;

    private static readonly string[] SecretParts = ["SECRET", "TOKEN", "PASS", "PWD", "CREDENTIAL", "PRIVATE", "WEBHOOK"];

    private static readonly FrozenSet<string> SecretWords = ToSet("KEY KEYS APIKEY AUTH PW PIN PAT SAS SIGNATURE SALT COOKIE DSN");

    // A variable such as TOKEN_FILE describes a secret, but does not contain it.
    private static readonly FrozenSet<string> PropertyWords =
        ToSet("FILE PATH DIR TYPE NAME REGION PREFIX VERSION SIZE LENGTH EXPIRATION DURATION LIFETIME TIMEOUT TTL");

    private static readonly FrozenSet<string> SettingWords = ToSet("""
        REGION REGIONS OUTPUT URL ADDR ADDRESS PROJECT ZONE USER USERNAME ENV ENVIRONMENT STAGE BUCKET PREFIX HOST HOSTNAME ENDPOINT PORT DOMAIN
        NAME NAMESPACE CLUSTER CONTEXT WORKSPACE PROFILE ACCOUNT ORG ORGANIZATION TEAM TENANT SUBSCRIPTION GROUP LOCATION LEVEL LOG FORMAT MODE
        TYPE VERSION PROVIDER PAGER TIMEOUT ATTEMPTS DURATION EXPIRATION FILE PATH DIR BUNDLE ARN ROLE EMAIL TZ LANG APP SERVICE STACK TABLE
        DATABASE QUEUE TOPIC REPO REPOSITORY REGISTRY IMAGE TAG BRANCH CLASS ACL STYLE SERIAL DISTRIBUTION VPC SUBNET OWNER DEBUG
        """);

    private static readonly SearchValues<byte> Letters = SearchValues.Create("abcdefghijklmnopqrstuvwxyz"u8);

    /// <summary>Lists the values to mask. A file with a single variable has nothing but its key.</summary>
    public static IEnumerable<ReadOnlyMemory<byte>> List(IReadOnlyList<CloudKeyEntry> entries)
    {
        foreach (var entry in entries.Where(entry => entry.Value.Length >= MinMaskedLength))
        {
            var password = FindPassword(entry.Value);
            if (!password.IsEmpty || entries.Count == 1 || IsSecret(entry))
                yield return entry.Value;
            if (password.Length >= MinMaskedLength)
                yield return password;
        }
    }

    internal static bool IsTooShortToMask(CloudKeyEntry entry) =>
        entry.Value.Length < MinMaskedLength && IsSecret(entry) && HasSecretName(SplitName(entry));

    private static FrozenSet<string> ToSet(string words) =>
        words.Split([' ', '\n'], StringSplitOptions.RemoveEmptyEntries).ToFrozenSet(StringComparer.Ordinal);

    private static string[] SplitName(CloudKeyEntry entry) => entry.Name.ToUpperInvariant().Split('_');

    private static bool HasSecretName(string[] words) =>
        words.Any(word => SecretWords.Contains(word) || SecretParts.Any(part => word.Contains(part, StringComparison.Ordinal)));

    private static bool IsSecret(CloudKeyEntry entry)
    {
        var value = entry.Value.Span;
        var words = SplitName(entry);
        if (IsSwitch(value))
            return false;

        // A document can contain a key, and a query can be a signature.
        if (value.Length > MaxSettingLength || value.ContainsAny("{?\n"u8))
            return true;
        if (HasSecretName(words))
            return !PropertyWords.Contains(words[^1]) && words is not [.., "AUTH" or "TOKEN", "URL"];
        var noun = words is [.., var owner, "ID" or "S3"] ? owner : words[^1];
        var isWord = value.Length <= MaxWordLength && !value.ContainsAnyExcept(Letters);
        var isNumber = value.Length <= MaxNumberLength && !value.ContainsAnyExceptInRange((byte)'0', (byte)'9');
        return !(entry.IsProfileSetting || SettingWords.Contains(noun) || isWord || isNumber);
    }

    private static bool IsSwitch(ReadOnlySpan<byte> value) => value is [(byte)'0' or (byte)'1']
        || Ascii.EqualsIgnoreCase(value, "true") || Ascii.EqualsIgnoreCase(value, "false") || Ascii.EqualsIgnoreCase(value, "yes")
        || Ascii.EqualsIgnoreCase(value, "no") || Ascii.EqualsIgnoreCase(value, "on") || Ascii.EqualsIgnoreCase(value, "off");

    /// <summary>Returns the password or token before the host of a URL, or nothing.</summary>
    private static ReadOnlyMemory<byte> FindPassword(ReadOnlyMemory<byte> value)
    {
        var start = value.Span.IndexOf("://"u8) + "://".Length;
        var end = value.Span.LastIndexOf((byte)'@');
        if (start < "://".Length || end < start)
            return default;
        var login = value[start..end];
        return login[(login.Span.IndexOf((byte)':') + 1)..];
    }
}
