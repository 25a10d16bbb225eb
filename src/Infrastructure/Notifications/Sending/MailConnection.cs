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
internal sealed class MailConnection(EgressGuard guard, Relay client, MailSettings mail, TimeProvider time)
{
    private const int ImplicitTls = 465;

    // Longer than the greeting delay that most servers use to deter spammers.
    private static readonly TimeSpan Silence = TimeSpan.FromSeconds(10);
    private readonly DnsEndPoint _server = new(mail.Host, mail.Port);

    /// <summary>The error to report if the current connection phase times out.</summary>
    public string Fault { get; private set; } = "the mail server did not respond";

    /// <summary>Whether the connection is ready for authentication.</summary>
    public bool IsOpen { get; private set; }

    public async Task Open(CancellationToken cancellationToken)
    {
        if (mail is { Tls: true, Port: ImplicitTls })
        {
            Fault = "the mail server did not complete the TLS handshake";
            await Connect(await guard.Connect(_server, cancellationToken), SecureSocketOptions.SslOnConnect, cancellationToken);
            return;
        }

        Fault = "the mail server did not send a greeting";
        var stream = await guard.Connect(_server, cancellationToken);
        if (mail.Tls && !await Greets(stream, Silence, cancellationToken))
        {
            // Close this connection first: some servers accept only one connection per client.
            await stream.DisposeAsync();
            if (await SpeaksTlsFirst(cancellationToken)) return;
            stream = await guard.Connect(_server, cancellationToken);
        }

        await Greets(stream, Timeout.InfiniteTimeSpan, cancellationToken);
        Fault = mail.Tls ? "the mail server did not respond to STARTTLS" : "the mail server did not respond";
        await Connect(stream, mail.Tls ? SecureSocketOptions.StartTls : SecureSocketOptions.None, cancellationToken);
    }

    // The SMTP client takes ownership of the stream.
    private async Task Connect(Stream stream, SecureSocketOptions security, CancellationToken cancellationToken)
    {
        await client.ConnectAsync(stream, mail.Host, mail.Port, security, cancellationToken);
        (IsOpen, Fault) = (true, "the mail server did not respond to the login");
    }

    /// <summary>Tries to connect with implicit TLS. Returns true if the connection is now open.</summary>
    /// <exception cref="SslHandshakeException">The server uses implicit TLS, but its certificate is not trusted.</exception>
    private async Task<bool> SpeaksTlsFirst(CancellationToken cancellationToken)
    {
        using var bound = new CancellationTokenSource(Silence, time);
        using var both = CancellationTokenSource.CreateLinkedTokenSource(bound.Token, cancellationToken);
        try
        {
            await Connect(await guard.Connect(_server, both.Token), SecureSocketOptions.SslOnConnect, both.Token);
            return true;
        }
        catch (Exception e) when (client.Untrusted is null && !cancellationToken.IsCancellationRequested
            && e is SslHandshakeException or IOException or SocketException or OperationCanceledException or MailKit.ProtocolException)
        {
            return false;
        }
    }

    /// <summary>Waits for the first byte of the server's greeting without consuming it. Returns false on timeout.</summary>
    private async Task<bool> Greets(Stream stream, TimeSpan patience, CancellationToken cancellationToken)
    {
        using var bound = new CancellationTokenSource(patience, time);
        using var both = CancellationTokenSource.CreateLinkedTokenSource(bound.Token, cancellationToken);
        try
        {
            await ((NetworkStream)stream).Socket.ReceiveAsync(new byte[1], SocketFlags.Peek, both.Token);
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
