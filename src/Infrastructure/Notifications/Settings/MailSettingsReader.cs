using Microsoft.Extensions.Configuration;
using MimeKit;

namespace Cavra.Actors.Notifications.Settings;

/// <summary>
/// Reads and validates an email provider's fields: <c>host</c>, <c>port</c>, <c>tls</c>, <c>username_env</c>, <c>password_env</c>,
/// <c>from</c> and <c>to</c>.
/// </summary>
internal static class MailSettingsReader
{
    private const int MaxRecipients = 50;
    private const int MaxAddressLength = 254;
    private const int MaxMailboxLength = 400;

    /// <summary>Reads the SMTP settings from a provider's configuration section.</summary>
    /// <param name="readSecret">Resolves the secret that a field refers to.</param>
    /// <param name="usesOAuth">Whether the provider authenticates with OAuth tokens instead of a password.</param>
    public static MailSettings Read(IConfigurationSection section, Func<string, string?> readSecret, bool usesOAuth)
    {
        var host = section["host"]?.Trim();
        if (string.IsNullOrEmpty(host) || Uri.CheckHostName(host) == UriHostNameType.Unknown)
            throw NotificationConfigReader.CreateSettingException(section, "host", "must be the mail server's name or address");
        var fields = new NotificationFieldReader(section);
        var tls = fields.ReadFlag("tls", defaultValue: true);
        var port = fields.ReadPort("port") ?? (ushort)(tls ? 587 : 25);
        var (user, password) = (readSecret("username_env"), readSecret("password_env"));
        if (usesOAuth && password is not null)
            throw NotificationConfigReader.CreateSettingException(section, "password_env", "cannot be combined with token_url");
        if (!usesOAuth && user is null != password is null)
            throw NotificationConfigReader.CreateSettingException(section, user is null ? "username_env" : "password_env",
                "is required: the username and password must be set together");
        if ((user is not null || usesOAuth) && !tls)
            throw NotificationConfigReader.CreateSettingException(section, "tls", "must be true: passwords and tokens are never sent unencrypted");
        ImmutableArray<string> to =
        [
            .. section.GetSection("to").GetChildren().Select(c => ValidateMailbox(section, "to", c.Value)),
            .. section["to"] is { } singleRecipient ? [ValidateMailbox(section, "to", singleRecipient)] : Array.Empty<string>(),
        ];
        if (to.Length is 0 or > MaxRecipients)
            throw NotificationConfigReader.CreateSettingException(section, "to", $"must be a list of 1 to {MaxRecipients} addresses");
        var heloName = section["helo"] is { Length: > 0 } name ? name.Trim() : null;
        if (heloName is not null && Uri.CheckHostName(heloName) != UriHostNameType.Dns) throw NotificationConfigReader.CreateSettingException(
            section, "helo", "must be a fully qualified host name such as cavra.example.org");
        return new(host, port, tls, user, password, ValidateMailbox(section, "from", section["from"]), to, heloName);
    }

    /// <summary>Validates and returns an email address that may include a display name.</summary>
    private static string ValidateMailbox(IConfigurationSection section, string field, string? text)
    {
        var mailbox = text?.Trim() ?? "";
        var address = HasDisplayName(mailbox) && MailboxAddress.TryParse(mailbox, out var parsed) ? parsed.Address : mailbox;
        return mailbox.Length <= MaxMailboxLength && !mailbox.Any(char.IsControl) && IsValidAddress(address)
            ? mailbox
            : throw NotificationConfigReader.CreateSettingException(
                section, field, "must be an address such as ops@example.org or Ops <ops@example.org>");
    }

    /// <summary>Splits an already validated mailbox into its display name and address.</summary>
    internal static MailboxAddress ParseMailbox(string mailbox)
    {
        if (!HasDisplayName(mailbox)) return new(null, mailbox);
        var parsed = MailboxAddress.Parse(mailbox);
        return new(string.IsNullOrWhiteSpace(parsed.Name) ? null : parsed.Name, parsed.Address);
    }

    private static bool HasDisplayName(string mailbox) => mailbox.Contains('<', StringComparison.Ordinal);

    /// <summary>Validates and returns an email address without a display name.</summary>
    internal static string ValidateAddress(IConfigurationSection section, string field, string? text) =>
        text?.Trim() is { } address && IsValidAddress(address)
            ? address
            : throw NotificationConfigReader.CreateSettingException(section, field, "must be an address such as ops@example.org");

    // The address is used in SMTP commands and headers, so allow only printable ASCII without delimiter characters.
    private static bool IsValidAddress(string address) =>
        address.Length is > 2 and <= MaxAddressLength
        && address.IndexOf('@', StringComparison.Ordinal) is var atIndex
        && atIndex > 0
        && atIndex == address.LastIndexOf('@')
        && atIndex < address.Length - 1
        && address.All(c => c is > ' ' and <= '~' and not ('<' or '>' or ',' or ';' or '"' or '(' or ')'));
}
