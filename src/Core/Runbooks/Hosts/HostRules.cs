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
public static class HostRules
{
    /// <summary>The maximum length of a fully qualified domain name.</summary>
    public const int MaxAddress = 253;

    public const int MaxUser = AccountName.MaxLength;

    public const int MaxLabels = 64;

    public const int MaxLabelKey = 64;

    public const int MaxLabelValue = 256;

    /// <summary>The maximum length of the labels that hold a space-separated list: a host's groups and its aliases.</summary>
    public const int MaxLabelWords = 4096;

    public const int MaxHostKeys = 10;

    /// <summary>The maximum length of <c>login_from</c>, the list of allowed source addresses.</summary>
    public const int MaxLoginFrom = 1024;

    private const string DomainAccount = "CORP\\ann";

    /// <summary>Returns the validation errors of a host by field, or an empty sequence if the host is valid.</summary>
    public static IEnumerable<(string Field, string Message)> Problems(InventoryHost host)
    {
        if (!InventoryHost.IsName(host.Name))
            yield return ("name", "must start with a letter or digit, contain only letters, digits, '.', '_' and '-', and have at most "
                + $"{InventoryHost.MaxName} characters");
        else if (host.Name == HostSelector.All) yield return ("name", "must not be 'all', which is reserved for selecting every host");
        if (!IsAddress(host.Address)) yield return ("address", "must be a host name or an IP address");
        if (host.Port is < 1 or > 65535) yield return ("port", "must be an integer from 1 to 65535");
        if (!IsUser(host.User))
            yield return ("user",
                $"must be a user name (letters, digits, . _ - + @, and an optional domain as in {DomainAccount}) of at most {MaxUser} characters");
        if (host.JumpHost is { } jump && !InventoryHost.IsName(jump)) yield return ("jump_host", "must be the name of an inventory host");
        if (host.JumpHost == host.Name) yield return ("jump_host", "must be a different host");
        if (host.KeyCredential is { } key && !Credential.IsId(key)) yield return ("key_credential", "must be a credential ID");
        if (host is { LoginFrom: not null, Certificate: false }) yield return ("login_from", "can only be set when 'certificate' is true");
        if (host.LoginFrom is { } from && (from.Length > MaxLoginFrom || !from.Split(',').All(IsNetwork)))
            yield return ("login_from", "must be a comma-separated list of IP addresses or networks, such as 192.0.2.7,198.51.100.0/24");
        if (host.BecomeCredential is { } password && !Credential.IsId(password))
            yield return ("become_credential", "must be a credential ID");
        else if (host is { BecomeCredential: not null, BecomeMethod: BecomeMethod.Doas })
            yield return ("become_credential",
                "cannot be used with doas, which reads passwords only from a terminal; use 'nopass' in the host's doas.conf");
        if (host.Labels.Count > MaxLabels) yield return ("labels", $"must have at most {MaxLabels} entries");
        foreach (var (name, value) in host.Labels)
        {
            if (LabelProblem(name, value) is { } problem) yield return ("labels", $"{HostSelector.Shown(name)}: {problem}");
        }
    }

    /// <summary>Normalizes SSH host keys to their stored form and returns an error message for each invalid key.</summary>
    public static (ImmutableArray<string> Keys, ImmutableArray<string> Problems) Keys(IReadOnlyCollection<string> texts)
    {
        if (texts.Count > MaxHostKeys) return ([], [$"must have at most {MaxHostKeys} entries"]);
        var read = texts.Select(t => (Text: t, Problem: SshPublicKey.Parse(t, out var key), Key: key)).ToList();
        return (
            [.. read.Where(r => r.Problem is null).Select(r => r.Key).Distinct(StringComparer.Ordinal)],
            [.. read.Where(r => r.Problem is not null).Select(r => $"'{HostSelector.Shown(r.Text)}' {r.Problem}")]);
    }

    /// <summary>Returns an error message if the label is invalid, or null.</summary>
    public static string? LabelProblem(string key, string value)
    {
        var isKey = key.Length is > 0 and <= MaxLabelKey && char.IsAsciiLetterOrDigit(key[0])
            && key.All(c => char.IsAsciiLetterOrDigit(c) || c is '.' or '-' or '_' or '/');
        if (!isKey)
            return $"a key must start with a letter or digit, contain only letters, digits, '.', '_', '-' and '/', and have at most {MaxLabelKey} "
                + "characters";
        if (key == LabelTerm.NameKey) return "'name' is reserved for the host name in selectors; use a different key";
        var most = key is LabelTerm.GroupKey or LabelTerm.AliasKey ? MaxLabelWords : MaxLabelValue;
        if (value.Length == 0 || value.Length > most) return $"a value must have 1 to {most} characters";
        // A value that contains selector syntax characters could never be selected.
        return value.Any(c => char.IsControl(c) || c is ',' or '|' or '*') ? "a value must not contain control characters, ',', '|' or '*'" : null;
    }

    // Reject networks that have bits set after the prefix. sshd rejects a certificate that contains one, but the .NET parser would silently
    // clear those bits.
    private static bool IsNetwork(string text) =>
        text.All(c => char.IsAsciiHexDigit(c) || c is '.' or ':' or '/')
        && (text.Contains(':', StringComparison.Ordinal) || text.Count(c => c == '.') == 3)
        && (IPAddress.TryParse(text, out _)
            || (IPNetwork.TryParse(text, out var network) && network.BaseAddress.Equals(IPAddress.Parse(text.Split('/')[0]))));

    private static bool IsAddress(string text)
    {
        if (text.Length is 0 or > MaxAddress) return false;
        if (text.Contains(':', StringComparison.Ordinal))
            return IPAddress.TryParse(text, out _) && text.All(c => char.IsAsciiHexDigit(c) || c is ':' or '.');
        return char.IsAsciiLetterOrDigit(text[0]) && text.All(c => char.IsAsciiLetterOrDigit(c) || c is '.' or '-' or '_')
            && !text.Contains("..", StringComparison.Ordinal);
    }

    /// <summary>
    /// Validates a user name, which may include a domain as <c>DOMAIN\user</c> or <c>user@domain</c>. These forms need no escaping in the
    /// OpenSSH client configuration, where a backslash before a letter or digit is literal.
    /// </summary>
    private static bool IsUser(string text)
    {
        if (text.Length is 0 or > MaxUser) return false;
        var domain = text.IndexOf('\\', StringComparison.Ordinal);
        return AccountName.IsValid(text.AsSpan(domain + 1)) && (domain < 0 || AccountName.IsValid(text.AsSpan(0, domain)));
    }
}
