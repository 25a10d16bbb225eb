using System.Net;
using System.Net.Sockets;
using Cavra.Actors.Notifications.Egress;
using Cavra.Actors.Notifications.Settings;
using MailKit.Security;

namespace Cavra.Actors.Notifications.Sending;

/// <summary>
/// Opens a connection to a mail server. Port 465 uses implicit TLS (RFC 8314); other ports wait for the SMTP greeting. If no greeting
/// arrives, the server may expect implicit TLS, so that is tried before waiting any longer.
/// </summary>
internal sealed class MailConnection(EgressGuard guard, RecipientTrackingSmtpClient client, MailSettings mail, TimeProvider time)
{
    private const int ImplicitTls = 465;

    // Longer than the greeting delay that most servers use to deter spammers.
    private static readonly TimeSpan GreetingTimeout = TimeSpan.FromSeconds(10);
    private readonly DnsEndPoint _server = new(mail.Host, mail.Port);

    /// <summary>The error to report if the current connection phase times out.</summary>
    public string TimeoutMessage { get; private set; } = "the mail server did not respond";

    /// <summary>Whether the connection is ready for authentication.</summary>
    public bool IsOpen { get; private set; }

    public async Task OpenAsync(CancellationToken cancellationToken)
    {
        if (mail is { Tls: true, Port: ImplicitTls })
        {
            TimeoutMessage = "the mail server did not complete the TLS handshake";
            await StartSmtpSessionAsync(await guard.ConnectAsync(_server, cancellationToken), SecureSocketOptions.SslOnConnect, cancellationToken);
            return;
        }

        TimeoutMessage = "the mail server did not send a greeting";
        var stream = await guard.ConnectAsync(_server, cancellationToken);
        if (mail.Tls && !await WaitForGreetingAsync(stream, GreetingTimeout, cancellationToken))
        {
            // Close this connection first: some servers accept only one connection per client.
            await stream.DisposeAsync();
            if (await TryConnectWithImplicitTlsAsync(cancellationToken)) return;
            stream = await guard.ConnectAsync(_server, cancellationToken);
        }

        await WaitForGreetingAsync(stream, Timeout.InfiniteTimeSpan, cancellationToken);
        TimeoutMessage = mail.Tls ? "the mail server did not respond to STARTTLS" : "the mail server did not respond";
        await StartSmtpSessionAsync(stream, mail.Tls ? SecureSocketOptions.StartTls : SecureSocketOptions.None, cancellationToken);
    }

    // The SMTP client takes ownership of the stream.
    private async Task StartSmtpSessionAsync(Stream stream, SecureSocketOptions security, CancellationToken cancellationToken)
    {
        await client.ConnectAsync(stream, mail.Host, mail.Port, security, cancellationToken);
        (IsOpen, TimeoutMessage) = (true, "the mail server did not respond to the login");
    }

    /// <summary>Tries to connect with implicit TLS. Returns true if the connection is now open.</summary>
    /// <exception cref="SslHandshakeException">The server uses implicit TLS, but its certificate is not trusted.</exception>
    private async Task<bool> TryConnectWithImplicitTlsAsync(CancellationToken cancellationToken)
    {
        using var timeoutSource = new CancellationTokenSource(GreetingTimeout, time);
        using var linkedSource = CancellationTokenSource.CreateLinkedTokenSource(timeoutSource.Token, cancellationToken);
        try
        {
            await StartSmtpSessionAsync(await guard.ConnectAsync(_server, linkedSource.Token), SecureSocketOptions.SslOnConnect, linkedSource.Token);
            return true;
        }
        catch (Exception e) when (client.CertificateError is null && !cancellationToken.IsCancellationRequested
            && e is SslHandshakeException or IOException or SocketException or OperationCanceledException or MailKit.ProtocolException)
        {
            return false;
        }
    }

    /// <summary>Waits for the first byte of the server's greeting without consuming it. Returns false on timeout.</summary>
    private async Task<bool> WaitForGreetingAsync(Stream stream, TimeSpan timeout, CancellationToken cancellationToken)
    {
        using var timeoutSource = new CancellationTokenSource(timeout, time);
        using var linkedSource = CancellationTokenSource.CreateLinkedTokenSource(timeoutSource.Token, cancellationToken);
        try
        {
            await ((NetworkStream)stream).Socket.ReceiveAsync(new byte[1], SocketFlags.Peek, linkedSource.Token);
            return true;
        }
        catch (OperationCanceledException) when (!cancellationToken.IsCancellationRequested)
        {
            return false;
        }
        catch
        {
            await stream.DisposeAsync();
            throw;
        }
    }
}
