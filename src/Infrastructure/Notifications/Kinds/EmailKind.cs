using System.Security.Cryptography;
using Cavra.Actors.Notifications.Settings;
using MimeKit;

namespace Cavra.Actors.Notifications.Kinds;

/// <summary>A plain-text mail. The library encodes what others wrote, so nothing in it can add a header or a recipient.</summary>
public sealed class EmailKind : IConnectorKind
{
    /// <inheritdoc/>
    public string Type => "email";

    /// <inheritdoc/>
    public string DefaultScope => "https://outlook.office365.com/.default";

    /// <inheritdoc/>
    public ConnectorRequest Render(ConnectorSettings connector, Notice notice)
    {
        var mail = connector.Mail ?? throw new ArgumentException("is not an email connector", nameof(connector));
        var message = new MimeMessage { Subject = $"[{notice.Severity}] {notice.Headline}", MessageId = MessageId(mail, notice) };
        message.From.Add(new MailboxAddress(mail.Sender.Name ?? "Cavra Actors", mail.Sender.Address));
        message.To.AddRange(mail.Recipients);
        if (notice.At is { } at) message.Date = at;
        message.Headers.Add(HeaderId.AutoSubmitted, "auto-generated");
        message.Body = new TextPart("plain") { Text = $"{notice.Headline}\n\n{notice.Lines()}\n", ContentTransferEncoding = ContentEncoding.Base64 };
        using var bytes = new MemoryStream();
        message.WriteTo(bytes);
        return new(bytes.ToArray(), []);
    }

    // The same in each attempt, so that stores of mail drop repeats; and nobody else's, or they would drop another installation's alerts. Numbers
    // begin at 1 in each of them.
    private static string MessageId(MailSettings mail, Notice notice)
    {
        var content = SHA256.HashData(Encoding.UTF8.GetBytes($"{notice.Link}\n{notice.Payload.GetRawText()}"));
        var id = string.Concat(notice.Id.Select(c => char.IsAsciiLetterOrDigit(c) || c is '-' ? c : '-'));
        return string.Create(CultureInfo.InvariantCulture, $"{id}.{Convert.ToHexStringLower(content.AsSpan(0, 12))}@{mail.Domain}");
    }
}
