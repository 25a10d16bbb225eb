using System.Net;
using Cavra.Actors.CommandAnalysis;
using Cavra.Actors.Hosts;
using Cavra.Actors.Sessions;

namespace Cavra.Actors.Runbooks.Hosts;

/// <summary>
/// The rules that <see cref="HostFieldDefinitions"/> refers to. The address and user are passed on the <c>ssh</c> command line, so neither
/// may start with a dash.
/// </summary>
public static class InventoryHostValidator
{
    /// <summary>The maximum length of a fully qualified domain name.</summary>
    public const int MaxAddressLength = 253;

    public const int MaxUserNameLength = AccountNameValidator.MaxLength;

    public const int MaxHostKeys = 10;

    /// <summary>The maximum length of <c>login_from</c>, the list of allowed source addresses.</summary>
    public const int MaxLoginFromLength = 1024;

    private const string DomainUserExample = "CORP\\ann";

    internal static string? ValidateName(string name)
    {
        if (!InventoryHost.IsValidName(name))
            return "must start with a letter or digit, contain only letters, digits, '.', '_' and '-', and have at most "
                + $"{InventoryHost.MaxNameLength} characters";
        return name == HostSelector.All ? "must not be 'all', which is reserved for selecting every host" : null;
    }

    internal static string? ValidateAddress(string address) => IsValidAddress(address) ? null : "must be a host name or an IP address";

    internal static string? ValidateUser(string user) => IsValidUserName(user)
        ? null
        : $"must be a user name (letters, digits, . _ - + @, and an optional domain as in {DomainUserExample}) of at most {MaxUserNameLength} characters";

    internal static IEnumerable<string> ValidateJumpHost(InventoryHost host)
    {
        if (host.JumpHost is { } jump && !InventoryHost.IsValidName(jump))
            yield return "must be the name of an inventory host";
        if (host.JumpHost == host.Name)
            yield return "must be a different host";
    }

    internal static IEnumerable<string> ValidateLoginFrom(InventoryHost host)
    {
        if (host is { LoginFrom: not null, Certificate: false })
            yield return "can only be set when 'certificate' is true";
        if (host.LoginFrom is { } from && (from.Length > MaxLoginFromLength || !from.Split(',').All(IsValidAddressOrNetwork)))
            yield return "must be a comma-separated list of IP addresses or networks, such as 192.0.2.7,198.51.100.0/24";
    }

    internal static string? ValidateBecomePassword(InventoryHost host) => host is { BecomeCredential: not null, BecomeMethod: BecomeMethod.Doas }
        ? "cannot be used with doas, which reads passwords only from a terminal; use 'nopass' in the host's doas.conf"
        : null;

    /// <summary>Normalizes SSH host keys to their stored form and returns an error message for each invalid key.</summary>
    public static (ImmutableArray<string> Keys, ImmutableArray<string> Problems) ParseHostKeys(IReadOnlyCollection<string> texts)
    {
        if (texts.Count > MaxHostKeys) return ([], [$"must have at most {MaxHostKeys} entries"]);
        var parsed = texts.Select(t => (Text: t, Problem: SshPublicKeyParser.Parse(t, out var key), Key: key)).ToList();
        return (
            [.. parsed.Where(r => r.Problem is null).Select(r => r.Key).Distinct(StringComparer.Ordinal)],
            [.. parsed.Where(r => r.Problem is not null).Select(r => $"'{HostSelector.SanitizeForMessage(r.Text)}' {r.Problem}")]);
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
