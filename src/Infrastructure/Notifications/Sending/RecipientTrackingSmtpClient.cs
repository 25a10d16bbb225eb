using System.Net.Security;
using System.Security.Cryptography.X509Certificates;
using Cavra.Actors.Notifications.Settings;
using MailKit.Net.Smtp;
using MimeKit;

namespace Cavra.Actors.Notifications.Sending;

/// <summary>
/// Sends one message and records the result for each recipient, so that a rejected or deferred address does not block delivery to the
/// others.
/// </summary>
internal sealed class RecipientTrackingSmtpClient : SmtpClient
{
    private readonly MailProgress _progress;
    private readonly List<string> _rejected, _deferred = [];
    private int _status = (int)SmtpStatusCode.Ok;

    public RecipientTrackingSmtpClient(MailSettings mail, MailProgress progress)
    {
        (_progress, _rejected) = (progress, [.. progress.Refused]);
        LocalDomain = mail.HeloName ?? mail.Domain;
        CheckCertificateRevocation = false;
        ServerCertificateValidationCallback = (_, certificate, chain, errors) =>
            (CertificateError = GetCertificateError(mail.Host, certificate, chain, errors)) is null;
    }

    public ImmutableArray<string> PendingRecipients => _progress.Left;

    /// <summary>The reason that the server's certificate is not trusted, or null if it is trusted or no certificate was checked.</summary>
    public string? CertificateError { get; private set; }

    /// <summary>Builds the outcome of an attempt from the per-recipient results. Call only if no SMTP command failed.</summary>
    public DeliveryOutcome BuildOutcome()
    {
        var rejectedText = _rejected.Count == 0 ? null : "rejected for " + string.Join(", ", _rejected);
        var nextProgress = new MailProgress([.. _deferred.Select(l => l[..l.IndexOf(' ', StringComparison.Ordinal)])], [.. _rejected])
        {
            HasArrived = _progress.HasArrived || _deferred.Count + _rejected.Count - _progress.Refused.Length < PendingRecipients.Length,
        };
        if (_deferred.Count == 0)
            return new(nextProgress.HasArrived, nextProgress.HasArrived ? (int)SmtpStatusCode.Ok : _status, rejectedText, MayRetry: false);
        var deferredText = "will retry for " + string.Join(", ", _deferred);
        return new(false, _status, rejectedText is null
            ? deferredText
            : $"{deferredText}; {rejectedText}", MayRetry: true)
        { IsDeferred = true, Progress = nextProgress.ToJson() };
    }

    protected override void OnRecipientNotAccepted(MimeMessage message, MailboxAddress mailbox, SmtpResponse response)
    {
        var status = (int)response.StatusCode;
        var isTransient = status is >= 400 and < 500;
        // When recipients fail differently, report the transient status, because it causes the retry.
        if (isTransient || _deferred.Count == 0) _status = status;
        (isTransient ? _deferred : _rejected).Add($"{mailbox.Address} ({SmtpReplyFormatter.FormatReply(status, response.Response)})");
    }

    protected override void OnNoRecipientsAccepted(MimeMessage message) => throw new NoRecipientsAcceptedException();

    private static string? GetCertificateError(string host, X509Certificate? certificate, X509Chain? chain, SslPolicyErrors errors)
    {
        if (errors == SslPolicyErrors.None) return null;
        if (certificate is null) return "the mail server did not present a certificate";
        var chainErrors = chain?.ChainStatus.Select(s => s.StatusInformation.Trim().TrimEnd('.')).Where(s => s.Length > 0) ?? [];
        var reason = errors.HasFlag(SslPolicyErrors.RemoteCertificateNameMismatch) ? $"it is not valid for {host}"
            : chainErrors.FirstOrDefault() ?? "it is not signed by a trusted CA";
        return $"the server's certificate ({certificate.Subject}) is not trusted: {reason}";
    }
}

/// <summary>Thrown when the mail server accepts none of the recipients.</summary>
internal sealed class NoRecipientsAcceptedException : Exception;

/// <summary>Formats SMTP server replies as one short line for display.</summary>
internal static class SmtpReplyFormatter
{
    private const int MaxLength = 200;

    internal static string FormatReply(int status, string text) =>
        text.StartsWith($"{status}", StringComparison.Ordinal) ? FormatReply(text) : FormatReply($"{status} {text}");

    internal static string FormatReply(string text)
    {
        var line = string.Join(' ', text.Split((char[]?)null, StringSplitOptions.RemoveEmptyEntries)).TrimEnd('.');
        return line.Length <= MaxLength ? line : line[..MaxLength] + "...";
    }
}
