using System.Net;
using Cavra.Actors.CommandAnalysis;
using Cavra.Actors.Credentials;
using Cavra.Actors.Hosts;
using Cavra.Actors.Sessions;

namespace Cavra.Actors.Runbooks.Hosts;

/// <summary>
/// Validates the fields of an inventory host. The address and user are passed on the <c>ssh</c> command line, so neither may start with a
/// dash.
/// </summary>
public static class InventoryHostValidator
{
    /// <summary>The maximum length of a fully qualified domain name.</summary>
    public const int MaxAddressLength = 253;

    public const int MaxUserNameLength = AccountNameValidator.MaxLength;

    public const int MaxLabels = 64;

    public const int MaxLabelKeyLength = 64;

    public const int MaxLabelValueLength = 256;

    /// <summary>The maximum length of the labels that hold a space-separated list: a host's groups and its aliases.</summary>
    public const int MaxListLabelLength = 4096;

    public const int MaxHostKeys = 10;

    /// <summary>The maximum length of <c>login_from</c>, the list of allowed source addresses.</summary>
    public const int MaxLoginFromLength = 1024;

    private const string DomainUserExample = "CORP\\ann";

    /// <summary>Returns the validation errors of a host by field, or an empty sequence if the host is valid.</summary>
    public static IEnumerable<(string Field, string Message)> Validate(InventoryHost host)
    {
        if (!InventoryHost.IsValidName(host.Name))
            yield return ("name", "must start with a letter or digit, contain only letters, digits, '.', '_' and '-', and have at most "
                + $"{InventoryHost.MaxNameLength} characters");
        else if (host.Name == HostSelector.All) yield return ("name", "must not be 'all', which is reserved for selecting every host");
        if (!IsValidAddress(host.Address)) yield return ("address", "must be a host name or an IP address");
        if (host.Port is < 1 or > 65535) yield return ("port", "must be an integer from 1 to 65535");
        if (!IsValidUserName(host.User))
            yield return ("user",
                $"must be a user name (letters, digits, . _ - + @, and an optional domain as in {DomainUserExample}) of at most {MaxUserNameLength} characters");
        if (host.JumpHost is { } jump && !InventoryHost.IsValidName(jump))
            yield return ("jump_host", "must be the name of an inventory host");
        if (host.JumpHost == host.Name) yield return ("jump_host", "must be a different host");
        if (host.KeyCredential is { } key && !Credential.IsValidId(key))
            yield return ("key_credential", "must be a credential ID");
        if (host is { LoginFrom: not null, Certificate: false }) yield return ("login_from", "can only be set when 'certificate' is true");
        if (host.LoginFrom is { } from && (from.Length > MaxLoginFromLength || !from.Split(',').All(IsValidAddressOrNetwork)))
            yield return ("login_from", "must be a comma-separated list of IP addresses or networks, such as 192.0.2.7,198.51.100.0/24");
        if (host.KeyExchange is { } algorithms && SshKeyExchange.Validate(algorithms) is { } reason) yield return ("key_exchange", reason);
        if (host.BecomeCredential is { } credentialId && !Credential.IsValidId(credentialId))
            yield return ("become_credential", "must be a credential ID");
        else if (host is { BecomeCredential: not null, BecomeMethod: BecomeMethod.Doas })
            yield return ("become_credential",
                "cannot be used with doas, which reads passwords only from a terminal; use 'nopass' in the host's doas.conf");
        if (host.Labels.Count > MaxLabels) yield return ("labels", $"must have at most {MaxLabels} entries");
        foreach (var (name, value) in host.Labels)
        {
            var problem = ValidateLabel(name, value);
            if (problem is not null) yield return ("labels", $"{HostSelector.SanitizeForMessage(name)}: {problem}");
        }
    }

    /// <summary>Normalizes SSH host keys to their stored form and returns an error message for each invalid key.</summary>
    public static (ImmutableArray<string> Keys, ImmutableArray<string> Problems) ParseHostKeys(IReadOnlyCollection<string> texts)
    {
        if (texts.Count > MaxHostKeys) return ([], [$"must have at most {MaxHostKeys} entries"]);
        var parsed = texts.Select(t => (Text: t, Problem: SshPublicKeyParser.Parse(t, out var key), Key: key)).ToList();
        return (
            [.. parsed.Where(r => r.Problem is null).Select(r => r.Key).Distinct(StringComparer.Ordinal)],
            [.. parsed.Where(r => r.Problem is not null).Select(r => $"'{HostSelector.SanitizeForMessage(r.Text)}' {r.Problem}")]);
    }

    /// <summary>Returns an error message if the label is invalid, or null.</summary>
    public static string? ValidateLabel(string key, string value)
    {
        var isValidKey = key.Length is > 0 and <= MaxLabelKeyLength && char.IsAsciiLetterOrDigit(key[0])
            && key.All(c => char.IsAsciiLetterOrDigit(c) || c is '.' or '-' or '_' or '/');
        if (!isValidKey)
            return $"a key must start with a letter or digit, contain only letters, digits, '.', '_', '-' and '/', and have at most {MaxLabelKeyLength} "
                + "characters";
        if (key == LabelSelectorTerm.NameKey) return "'name' is reserved for the host name in selectors; use a different key";
        var maxLength = key is LabelSelectorTerm.GroupKey or LabelSelectorTerm.AliasKey ? MaxListLabelLength : MaxLabelValueLength;
        if (value.Length == 0 || value.Length > maxLength) return $"a value must have 1 to {maxLength} characters";
        // A value that contains selector syntax characters could never be selected.
        return value.Any(c => char.IsControl(c) || c is ',' or '|' or '*') ? "a value must not contain control characters, ',', '|' or '*'" : null;
    }

    // Reject networks that have bits set after the prefix. sshd rejects a certificate that contains one, but the .NET parser would silently
    // clear those bits.
    private static bool IsValidAddressOrNetwork(string text) =>
        text.All(c => char.IsAsciiHexDigit(c) || c is '.' or ':' or '/')
        && (text.Contains(':', StringComparison.Ordinal) || text.Count(c => c == '.') == 3)
        && (IPAddress.TryParse(text, out _)
            || (IPNetwork.TryParse(text, out var network) && network.BaseAddress.Equals(IPAddress.Parse(text.Split('/')[0]))));

    private static bool IsValidAddress(string text)
    {
        if (text.Length is 0 or > MaxAddressLength) return false;
        if (text.Contains(':', StringComparison.Ordinal))
            return IPAddress.TryParse(text, out _) && text.All(c => char.IsAsciiHexDigit(c) || c is ':' or '.');
        return char.IsAsciiLetterOrDigit(text[0]) && text.All(c => char.IsAsciiLetterOrDigit(c) || c is '.' or '-' or '_')
            && !text.Contains("..", StringComparison.Ordinal);
    }

    /// <summary>
    /// Validates a user name, which may include a domain as <c>DOMAIN\user</c> or <c>user@domain</c>. These forms need no escaping in the
    /// OpenSSH client configuration, where a backslash before a letter or digit is literal.
    /// </summary>
    private static bool IsValidUserName(string text)
    {
        if (text.Length is 0 or > MaxUserNameLength) return false;
        var backslashIndex = text.IndexOf('\\', StringComparison.Ordinal);
        return AccountNameValidator.IsValid(text.AsSpan(backslashIndex + 1))
            && (backslashIndex < 0 || AccountNameValidator.IsValid(text.AsSpan(0, backslashIndex)));
    }
}
