using System.Net.Sockets;
using Cavra.Actors.Notifications.Egress;
using Cavra.Actors.Notifications.Settings;
using MailKit;
using MailKit.Net.Smtp;
using MailKit.Security;
using MimeKit;

namespace Cavra.Actors.Notifications.Sending;

/// <summary>Sends email over SMTP, through the same egress guard as all other notifications.</summary>
internal sealed class MailDelivery(EgressGuard guard, AccessTokens tokens, TimeProvider time)
{
    /// <summary>
    /// The timeout for one attempt. A server may take minutes to acknowledge a message that it has already accepted (RFC 5321, section
    /// 4.5.3.2), and giving up earlier would send a duplicate.
    /// </summary>
    public static readonly TimeSpan Longest = TimeSpan.FromMinutes(12);

    /// <summary>The timeout for connecting and authenticating. It is short so that connection problems are reported promptly.</summary>
    private static readonly TimeSpan LongestLogin = TimeSpan.FromSeconds(60);

    private static readonly TimeSpan Patience = TimeSpan.FromSeconds(5);

    /// <summary>Makes one delivery attempt. The outcome's status is the SMTP reply code.</summary>
    /// <param name="progress">The serialized recipient state from earlier attempts, or null to send to all recipients.</param>
    public async Task<DeliveryOutcome> Send(
        MailSettings mail, ClientCredentials? application, byte[] message, string? progress, CancellationToken cancellationToken)
    {
        using var client = new Relay(mail, MailProgress.Of(mail, progress)) { Timeout = (int)Longest.TotalMilliseconds };
        try
        {
            if (await Connect(client, mail, application, cancellationToken) is { } fault) return fault;
            using var bytes = new MemoryStream(message);
            var left = client.Left.Select(MailboxAddress.Parse);
            await client.SendAsync(await MimeMessage.LoadAsync(bytes, cancellationToken), mail.Sender, left, cancellationToken);
            await Leave(client);
            return client.Ended();
        }
        catch (NobodyAcceptedException)
        {
            await Leave(client);
            return client.Ended();
        }
        catch (SmtpCommandException e)
        {
            var what = e.ErrorCode switch
            {
                SmtpErrorCode.SenderNotAccepted => $"the sender {mail.Sender.Address}",
                SmtpErrorCode.MessageNotAccepted => "the message",
                _ => "the mail",
            };
            var status = (int)e.StatusCode;
            var isLater = status is >= 400 and < 500;
            return new(false, status, $"the mail server rejected {what}: {SmtpText.Of(status, e.Message)}", isLater) { IsDeferred = isLater };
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
    private async Task<DeliveryOutcome?> Connect(
        Relay client, MailSettings mail, ClientCredentials? application, CancellationToken cancellationToken)
    {
        using var bound = new CancellationTokenSource(LongestLogin, time);
        using var both = CancellationTokenSource.CreateLinkedTokenSource(bound.Token, cancellationToken);
        var connection = new MailConnection(guard, client, mail, time);
        try
        {
            await connection.Open(both.Token);
            if (application is not null)
            {
                var token = await tokens.Get(application, both.Token);
                await client.AuthenticateAsync(new SaslMechanismOAuth2(mail.User ?? mail.Sender.Address, token), both.Token);
            }
            else if (mail.User is not null)
            {
                await client.AuthenticateAsync(mail.User, mail.Password!, both.Token);
            }

            return null;
        }
        catch (AuthenticationException e)
        {
            // The token may have been revoked before it expired. The next attempt requests a new one.
            if (application is not null) tokens.Forget(application);
            return new(false, null, "the mail server rejected the login: " + SmtpText.Of(e.Message), MayRetry: application is not null);
        }
        catch (NotSupportedException)
        {
            var lacks = connection.IsOpen ? $"{(application is null ? "password" : "XOAUTH2")} authentication" : "TLS";
            return new(false, null, $"the mail server does not support {lacks}", MayRetry: false);
        }
        catch (Exception e) when (IsOver(e) && bound.IsCancellationRequested && !cancellationToken.IsCancellationRequested)
        {
            return new(false, null, $"{connection.Fault} within {LongestLogin.TotalSeconds} s", MayRetry: true);
        }
        catch (SslHandshakeException e)
        {
            cancellationToken.ThrowIfCancellationRequested();
            var reason = client.Untrusted ?? "TLS failed: " + SmtpText.Of(e.InnerException?.Message ?? "the mail server does not support it");
            return new(false, null, reason, MayRetry: true);
        }
    }

    // A canceled TLS handshake wraps the cancellation in its own exception type.
    private static bool IsOver(Exception error) =>
        error is OperationCanceledException or SslHandshakeException { InnerException: OperationCanceledException };

    // The server has already accepted the message, so errors during disconnect are ignored.
    private static async Task Leave(SmtpClient client)
    {
        try
        {
            using var bound = new CancellationTokenSource(Patience);
            await client.DisconnectAsync(quit: true, bound.Token);
        }
        catch (Exception e) when (e is IOException or ProtocolException or CommandException or OperationCanceledException)
        {
        }
    }
}
