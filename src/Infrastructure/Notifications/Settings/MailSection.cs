using Microsoft.Extensions.Configuration;
using MimeKit;

namespace Cavra.Actors.Notifications.Settings;

/// <summary>
/// Reads and validates an email provider's fields: <c>host</c>, <c>port</c>, <c>tls</c>, <c>username_env</c>, <c>password_env</c>,
/// <c>from</c> and <c>to</c>.
/// </summary>
internal static class MailSection
{
    private const int MostRecipients = 50;
    private const int MaxAddress = 254;
    private const int MaxMailbox = 400;

    /// <summary>Reads the SMTP settings from a provider's configuration section.</summary>
    /// <param name="secret">Resolves the secret that a field refers to.</param>
    /// <param name="hasTokens">Whether the provider authenticates with OAuth tokens instead of a password.</param>
    public static MailSettings Read(IConfigurationSection section, Func<string, string?> secret, bool hasTokens)
    {
        var host = section["host"]?.Trim();
        if (string.IsNullOrEmpty(host) || Uri.CheckHostName(host) == UriHostNameType.Unknown)
            throw ConnectorSection.Wrong(section, "host", "must be the mail server's name or address");
        var fields = new ConnectorFieldReader(section);
        var tls = fields.ReadFlag("tls", defaultValue: true);
        var port = fields.ReadPort("port") ?? (ushort)(tls ? 587 : 25);
        var (user, password) = (secret("username_env"), secret("password_env"));
        if (hasTokens && password is not null) throw ConnectorSection.Wrong(section, "password_env", "cannot be combined with token_url");
        if (!hasTokens && user is null != password is null)
            throw ConnectorSection.Wrong(section, user is null ? "username_env" : "password_env",
                "is required: the username and password must be set together");
        if ((user is not null || hasTokens) && !tls)
            throw ConnectorSection.Wrong(section, "tls", "must be true: passwords and tokens are never sent unencrypted");
        ImmutableArray<string> to =
        [
            .. section.GetSection("to").GetChildren().Select(c => Mailbox(section, "to", c.Value)),
            .. section["to"] is { } one ? [Mailbox(section, "to", one)] : Array.Empty<string>(),
        ];
        if (to.Length is 0 or > MostRecipients)
            throw ConnectorSection.Wrong(section, "to", $"must be a list of 1 to {MostRecipients} addresses");
        var hello = section["helo"] is { Length: > 0 } name ? name.Trim() : null;
        if (hello is not null && Uri.CheckHostName(hello) != UriHostNameType.Dns) throw ConnectorSection.Wrong(
            section, "helo", "must be a fully qualified host name such as cavra.example.org");
        return new(host, port, tls, user, password, Mailbox(section, "from", section["from"]), to, hello);
    }

    /// <summary>Validates and returns an email address that may include a display name.</summary>
    private static string Mailbox(IConfigurationSection section, string field, string? text)
    {
        var mailbox = text?.Trim() ?? "";
        var address = IsNamed(mailbox) && MailboxAddress.TryParse(mailbox, out var parsed) ? parsed.Address : mailbox;
        return mailbox.Length <= MaxMailbox && !mailbox.Any(char.IsControl) && IsAddress(address)
            ? mailbox
            : throw ConnectorSection.Wrong(section, field, "must be an address such as ops@example.org or Ops <ops@example.org>");
    }

    /// <summary>Splits an already validated mailbox into its display name and address.</summary>
    internal static MailboxAddress Parse(string mailbox)
    {
        if (!IsNamed(mailbox)) return new(null, mailbox);
        var parsed = MailboxAddress.Parse(mailbox);
        return new(string.IsNullOrWhiteSpace(parsed.Name) ? null : parsed.Name, parsed.Address);
    }

    private static bool IsNamed(string mailbox) => mailbox.Contains('<', StringComparison.Ordinal);

    /// <summary>Validates and returns an email address without a display name.</summary>
    internal static string Address(IConfigurationSection section, string field, string? text) =>
        text?.Trim() is { } address && IsAddress(address)
            ? address
            : throw ConnectorSection.Wrong(section, field, "must be an address such as ops@example.org");

    // The address is used in SMTP commands and headers, so allow only printable ASCII without delimiter characters.
    private static bool IsAddress(string address) =>
        address.Length is > 2 and <= MaxAddress
        && address.IndexOf('@', StringComparison.Ordinal) is var at
        && at > 0
        && at == address.LastIndexOf('@')
        && at < address.Length - 1
        && address.All(c => c is > ' ' and <= '~' and not ('<' or '>' or ',' or ';' or '"' or '(' or ')'));
}
