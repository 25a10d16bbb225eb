using System.Net.Security;
using System.Security.Cryptography.X509Certificates;
using Cavra.Actors.Notifications.Settings;
using MailKit.Net.Smtp;
using MimeKit;

namespace Cavra.Actors.Notifications.Sending;

/// <summary>
/// Hands one message over, and keeps what becomes of each recipient: an address that does not exist any more, or that has to wait, keeps nobody else
/// from getting the mail.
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

    /// <summary>Who is to get the mail in this attempt.</summary>
    public ImmutableArray<string> Left => _progress.Left;

    /// <summary>Why the server's certificate is not trusted; null when it is, or when there was none.</summary>
    public string? Untrusted { get; private set; }

    /// <summary>How the attempt ended, when the server took all commands.</summary>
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
        // Of several answers the one counts that leads to another attempt.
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

/// <summary>No recipient was accepted, so that there is nothing to send.</summary>
internal sealed class NobodyAcceptedException : Exception;

/// <summary>What servers say, made fit for a list: one short line.</summary>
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
