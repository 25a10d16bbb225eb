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
internal sealed class Relay : SmtpClient
{
    private readonly MailProgress _progress;
    private readonly List<string> _refused, _later = [];
    private int _status = (int)SmtpStatusCode.Ok;

    public Relay(MailSettings mail, MailProgress progress)
    {
        (_progress, _refused) = (progress, [.. progress.Refused]);
        LocalDomain = mail.Hello ?? mail.Domain;
        CheckCertificateRevocation = false;
        ServerCertificateValidationCallback = (_, certificate, chain, errors) => (Untrusted = Problem(mail.Host, certificate, chain, errors)) is null;
    }

    public ImmutableArray<string> Left => _progress.Left;

    /// <summary>The reason that the server's certificate is not trusted, or null if it is trusted or no certificate was checked.</summary>
    public string? Untrusted { get; private set; }

    /// <summary>Builds the outcome of an attempt from the per-recipient results. Call only if no SMTP command failed.</summary>
    public DeliveryOutcome Ended()
    {
        var refused = _refused.Count == 0 ? null : "rejected for " + string.Join(", ", _refused);
        var next = new MailProgress([.. _later.Select(l => l[..l.IndexOf(' ', StringComparison.Ordinal)])], [.. _refused])
        {
            HasArrived = _progress.HasArrived || _later.Count + _refused.Count - _progress.Refused.Length < Left.Length,
        };
        if (_later.Count == 0) return new(next.HasArrived, next.HasArrived ? (int)SmtpStatusCode.Ok : _status, refused, MayRetry: false);
        var later = "will retry for " + string.Join(", ", _later);
        return new(false, _status, refused is null ? later : $"{later}; {refused}", MayRetry: true) { IsDeferred = true, Progress = next.ToJson() };
    }

    protected override void OnRecipientNotAccepted(MimeMessage message, MailboxAddress mailbox, SmtpResponse response)
    {
        var status = (int)response.StatusCode;
        var isLater = status is >= 400 and < 500;
        // When recipients fail differently, report the transient status, because it causes the retry.
        if (isLater || _later.Count == 0) _status = status;
        (isLater ? _later : _refused).Add($"{mailbox.Address} ({SmtpText.Of(status, response.Response)})");
    }

    protected override void OnNoRecipientsAccepted(MimeMessage message) => throw new NobodyAcceptedException();

    private static string? Problem(string host, X509Certificate? certificate, X509Chain? chain, SslPolicyErrors errors)
    {
        if (errors == SslPolicyErrors.None) return null;
        if (certificate is null) return "the mail server did not present a certificate";
        var faults = chain?.ChainStatus.Select(s => s.StatusInformation.Trim().TrimEnd('.')).Where(s => s.Length > 0) ?? [];
        var reason = errors.HasFlag(SslPolicyErrors.RemoteCertificateNameMismatch) ? $"it is not valid for {host}"
            : faults.FirstOrDefault() ?? "it is not signed by a trusted CA";
        return $"the server's certificate ({certificate.Subject}) is not trusted: {reason}";
    }
}

/// <summary>Thrown when the mail server accepts none of the recipients.</summary>
internal sealed class NobodyAcceptedException : Exception;

/// <summary>Formats SMTP server replies as one short line for display.</summary>
internal static class SmtpText
{
    private const int MaxText = 200;

    internal static string Of(int status, string text) => text.StartsWith($"{status}", StringComparison.Ordinal) ? Of(text) : Of($"{status} {text}");

    internal static string Of(string text)
    {
        var line = string.Join(' ', text.Split((char[]?)null, StringSplitOptions.RemoveEmptyEntries)).TrimEnd('.');
        return line.Length <= MaxText ? line : line[..MaxText] + "...";
    }
}
