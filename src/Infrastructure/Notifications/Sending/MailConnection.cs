using System.Net;
using System.Net.Sockets;
using Cavra.Actors.Notifications.Egress;
using Cavra.Actors.Notifications.Settings;
using MailKit.Security;

namespace Cavra.Actors.Notifications.Sending;

/// <summary>
/// Opens the connection to a mail server. On port 465 TLS comes first (RFC 8314), on all others the server's greeting. A server elsewhere that says
/// nothing may wait for TLS too, so that is tried before its greeting is awaited any longer.
/// </summary>
internal sealed class MailConnection(EgressGuard guard, Relay client, MailSettings mail, TimeProvider time)
{
    private const int ImplicitTls = 465;

    // Longer than most servers let a greeting wait to drive off senders of spam.
    private static readonly TimeSpan Silence = TimeSpan.FromSeconds(10);
    private readonly DnsEndPoint _server = new(mail.Host, mail.Port);

    /// <summary>What is wrong when nothing more happens.</summary>
    public string Fault { get; private set; } = "the mail server did not respond";

    /// <summary>Whether the server is ready for the login.</summary>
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
            // One connection at a time: some servers take no second one of the same host.
            await stream.DisposeAsync();
            if (await SpeaksTlsFirst(cancellationToken)) return;
            stream = await guard.Connect(_server, cancellationToken);
        }

        await Greets(stream, Timeout.InfiniteTimeSpan, cancellationToken);
        Fault = mail.Tls ? "the mail server did not respond to STARTTLS" : "the mail server did not respond";
        await Connect(stream, mail.Tls ? SecureSocketOptions.StartTls : SecureSocketOptions.None, cancellationToken);
    }

    // The client owns the stream from here on.
    private async Task Connect(Stream stream, SecureSocketOptions security, CancellationToken cancellationToken)
    {
        await client.ConnectAsync(stream, mail.Host, mail.Port, security, cancellationToken);
        (IsOpen, Fault) = (true, "the mail server did not respond to the login");
    }

    /// <summary>Whether the server speaks TLS from the first byte; the connection is open then.</summary>
    /// <exception cref="SslHandshakeException">It does, but its certificate is not trusted.</exception>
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

    /// <summary>Waits for the first byte, and leaves it where it is.</summary>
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
