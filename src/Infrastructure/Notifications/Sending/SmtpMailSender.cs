using System.Net.Sockets;
using Cavra.Actors.Notifications.Egress;
using Cavra.Actors.Notifications.Settings;
using MailKit;
using MailKit.Net.Smtp;
using MailKit.Security;
using MimeKit;

namespace Cavra.Actors.Notifications.Sending;

/// <summary>Sends email over SMTP, through the same egress guard as all other notifications.</summary>
internal sealed class SmtpMailSender(EgressGuard guard, OAuthAccessTokenCache tokens, TimeProvider time)
{
    /// <summary>
    /// The timeout for one attempt. A server may take minutes to acknowledge a message that it has already accepted (RFC 5321, section
    /// 4.5.3.2), and giving up earlier would send a duplicate.
    /// </summary>
    public static readonly TimeSpan AttemptTimeout = TimeSpan.FromMinutes(12);

    /// <summary>The timeout for connecting and authenticating. It is short so that connection problems are reported promptly.</summary>
    private static readonly TimeSpan LoginTimeout = TimeSpan.FromSeconds(60);

    private static readonly TimeSpan DisconnectTimeout = TimeSpan.FromSeconds(5);

    /// <summary>Makes one delivery attempt. The outcome's status is the SMTP reply code.</summary>
    /// <param name="progress">The serialized recipient state from earlier attempts, or null to send to all recipients.</param>
    public async Task<DeliveryOutcome> SendAsync(
        MailSettings mail, ClientCredentials? oauthClient, byte[] message, string? progress, CancellationToken cancellationToken)
    {
        using var client = new RecipientTrackingSmtpClient(
            mail, MailProgress.RestoreOrCreate(mail, progress))
        { Timeout = (int)AttemptTimeout.TotalMilliseconds };
        try
        {
            var failure = await ConnectAndAuthenticateAsync(client, mail, oauthClient, cancellationToken);
            if (failure is not null) return failure;
            using var bytes = new MemoryStream(message);
            var recipients = client.PendingRecipients.Select(MailboxAddress.Parse);
            await client.SendAsync(await MimeMessage.LoadAsync(bytes, cancellationToken), mail.Sender, recipients, cancellationToken);
            await DisconnectQuietlyAsync(client);
            return client.BuildOutcome();
        }
        catch (NoRecipientsAcceptedException)
        {
            await DisconnectQuietlyAsync(client);
            return client.BuildOutcome();
        }
        catch (SmtpCommandException e)
        {
            var rejectedItem = e.ErrorCode switch
            {
                SmtpErrorCode.SenderNotAccepted => $"the sender {mail.Sender.Address}",
                SmtpErrorCode.MessageNotAccepted => "the message",
                _ => "the mail",
            };
            var status = (int)e.StatusCode;
            var isTransient = status is >= 400 and < 500;
            return new(false, status, $"the mail server rejected {rejectedItem}: {SmtpReplyFormatter.FormatReply(status, e.Message)}",
                isTransient)
            { IsDeferred = isTransient };
        }
        catch (SocketException e)
        {
            return new(false, null, $"cannot be reached: {e.SocketErrorCode}", MayRetry: true);
        }
        catch (Exception e) when (e is ProtocolException or (IOException and not EgressRefusedException))
        {
            return new(false, null, "the connection was lost", MayRetry: true);
        }
    }

    /// <summary>Connects and authenticates. Returns the failure outcome, or null on success.</summary>
    private async Task<DeliveryOutcome?> ConnectAndAuthenticateAsync(
        RecipientTrackingSmtpClient client, MailSettings mail, ClientCredentials? oauthClient, CancellationToken cancellationToken)
    {
        using var timeoutSource = new CancellationTokenSource(LoginTimeout, time);
        using var linkedSource = CancellationTokenSource.CreateLinkedTokenSource(timeoutSource.Token, cancellationToken);
        var connection = new MailConnection(guard, client, mail, time);
        try
        {
            await connection.OpenAsync(linkedSource.Token);
            if (oauthClient is not null)
            {
                var token = await tokens.GetTokenAsync(oauthClient, linkedSource.Token);
                await client.AuthenticateAsync(new SaslMechanismOAuth2(mail.User ?? mail.Sender.Address, token), linkedSource.Token);
            }
            else if (mail.User is not null)
            {
                await client.AuthenticateAsync(mail.User, mail.Password!, linkedSource.Token);
            }

            return null;
        }
        catch (AuthenticationException e)
        {
            // The token may have been revoked before it expired. The next attempt requests a new one.
            if (oauthClient is not null) tokens.InvalidateToken(oauthClient);
            return new(
                false, null, "the mail server rejected the login: " + SmtpReplyFormatter.FormatReply(e.Message), MayRetry: oauthClient is not null);
        }
        catch (NotSupportedException)
        {
            var missingFeature = connection.IsOpen ? $"{(oauthClient is null ? "password" : "XOAUTH2")} authentication" : "TLS";
            return new(false, null, $"the mail server does not support {missingFeature}", MayRetry: false);
        }
        catch (Exception e) when (IsCancellation(e) && timeoutSource.IsCancellationRequested && !cancellationToken.IsCancellationRequested)
        {
            return new(false, null, $"{connection.TimeoutMessage} within {LoginTimeout.TotalSeconds} s", MayRetry: true);
        }
        catch (SslHandshakeException e)
        {
            cancellationToken.ThrowIfCancellationRequested();
            var reason = client.CertificateError
                ?? "TLS failed: " + SmtpReplyFormatter.FormatReply(e.InnerException?.Message ?? "the mail server does not support it");
            return new(false, null, reason, MayRetry: true);
        }
    }

    // A canceled TLS handshake wraps the cancellation in its own exception type.
    private static bool IsCancellation(Exception error) =>
        error is OperationCanceledException or SslHandshakeException { InnerException: OperationCanceledException };

    // The server has already accepted the message, so errors during disconnect are ignored.
    private static async Task DisconnectQuietlyAsync(SmtpClient client)
    {
        try
        {
            using var timeoutSource = new CancellationTokenSource(DisconnectTimeout);
            await client.DisconnectAsync(quit: true, timeoutSource.Token);
        }
        catch (Exception e) when (e is IOException or ProtocolException or CommandException or OperationCanceledException)
        {
        }
    }
}
