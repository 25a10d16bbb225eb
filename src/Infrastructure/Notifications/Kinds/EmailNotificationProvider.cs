using System.Security.Cryptography;
using Cavra.Actors.Notifications.Settings;
using MimeKit;

namespace Cavra.Actors.Notifications.Kinds;

/// <summary>
/// Sends notifications as plain-text email. The MIME library encodes user-supplied text, so that text cannot inject headers or recipients.
/// </summary>
public sealed class EmailNotificationProvider : INotificationProvider
{
    /// <inheritdoc/>
    public string Type => "email";

    /// <inheritdoc/>
    public string DefaultScope => "https://outlook.office365.com/.default";

    /// <inheritdoc/>
    public NotificationRequest BuildRequest(NotificationProviderSettings settings, NotificationContent notice)
    {
        var mail = settings.Mail ?? throw new ArgumentException("is not an email connector", nameof(settings));
        var message = new MimeMessage { Subject = $"[{notice.Severity}] {notice.Headline}", MessageId = CreateMessageId(mail, notice) };
        message.From.Add(new MailboxAddress(mail.Sender.Name ?? "Cavra Actors", mail.Sender.Address));
        message.To.AddRange(mail.Recipients);
        if (notice.OccurredAt is { } occurredAt) message.Date = occurredAt;
        message.Headers.Add(HeaderId.AutoSubmitted, "auto-generated");
        message.Body = new TextPart(
            "plain")
        { Text = $"{notice.Headline}\n\n{notice.FormatPlainText()}\n", ContentTransferEncoding = ContentEncoding.Base64 };
        using var bytes = new MemoryStream();
        message.WriteTo(bytes);
        return new(bytes.ToArray(), []);
    }

    // The ID is the same for every attempt, so mail servers drop duplicates. It includes a content hash because notification numbers start
    // at 1 in every installation, and a collision would drop another installation's alerts.
    private static string CreateMessageId(MailSettings mail, NotificationContent notice)
    {
        var contentHash = SHA256.HashData(Encoding.UTF8.GetBytes($"{notice.Link}\n{notice.Payload.GetRawText()}"));
        var id = string.Concat(notice.Id.Select(c => char.IsAsciiLetterOrDigit(c) || c is '-' ? c : '-'));
        return string.Create(CultureInfo.InvariantCulture, $"{id}.{Convert.ToHexStringLower(contentHash.AsSpan(0, 12))}@{mail.Domain}");
    }
}
