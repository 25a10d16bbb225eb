using System.Collections.Concurrent;
using System.Net;
using System.Net.Security;
using System.Net.Sockets;
using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;

namespace Cavra.Actors.Testing.Receivers;

/// <summary>
/// An SMTP (RFC 5321) server on loopback. Simulates mail servers that greylist, require implicit TLS or authenticate with tokens.
/// </summary>
public sealed class MailServerStandIn : IAsyncDisposable
{
    private readonly TcpListener _listener = new(IPAddress.Loopback, 0);
    private readonly CancellationTokenSource _shutdown = new();
    private readonly X509Certificate2 _certificate = CreateCertificate();
    private readonly Task _acceptLoop;

    public MailServerStandIn()
    {
        _listener.Start();
        _acceptLoop = AcceptConnectionsAsync();
    }

    /// <summary>The port that the server listens on at 127.0.0.1.</summary>
    public int Port => ((IPEndPoint)_listener.LocalEndpoint).Port;

    /// <summary>Returns the SMTP rejection for a recipient address, or null to accept the recipient.</summary>
    public Func<string, string?> ValidateRecipient { get; init; } = _ => null;

    /// <summary>Whether the server requires a TLS handshake before it sends its greeting.</summary>
    public bool UsesImplicitTls { get; init; }

    /// <summary>Whether the server accepts connections but never responds.</summary>
    public bool IsSilent { get; init; }

    /// <summary>The decoded credentials that <c>AUTH</c> must send, or null if the server offers no authentication.</summary>
    public string? ExpectedCredentials { get; init; }

    /// <summary>The recipients of each received message, separated by spaces.</summary>
    public ConcurrentQueue<string> MessageRecipients { get; } = [];

    public async ValueTask DisposeAsync()
    {
        await _shutdown.CancelAsync();
        _listener.Stop();
        await _acceptLoop.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        _certificate.Dispose();
        _shutdown.Dispose();
    }

    private async Task AcceptConnectionsAsync()
    {
        var connections = new List<Task>();
        try
        {
            while (true) connections.Add(HandleConnectionAsync(await _listener.AcceptTcpClientAsync(_shutdown.Token)));
        }
        finally
        {
            foreach (var connection in connections) await connection.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }
    }

    private async Task HandleConnectionAsync(TcpClient client)
    {
        using var _ = client;
        Stream stream = client.GetStream();
        // Discard the input, in order to detect when the client disconnects.
        if (IsSilent) await stream.CopyToAsync(Stream.Null, _shutdown.Token);
        if (UsesImplicitTls) stream = await NegotiateTlsAsync(stream);
        using var reader = new StreamReader(stream, Encoding.ASCII);
        await WriteReplyAsync(stream, "220 stand-in.example ESMTP");
        var recipients = new List<string>();
        while (await reader.ReadLineAsync(_shutdown.Token) is { } line)
        {
            var verb = line.Split(' ', ':')[0].ToUpperInvariant();
            switch (verb)
            {
                case "EHLO":
                    await WriteReplyAsync(stream, ExpectedCredentials is null ? "250 stand-in.example" : "250-stand-in.example\r\n250 AUTH XOAUTH2 PLAIN");
                    break;
                case "AUTH":
                    var credentials = Encoding.UTF8.GetString(Convert.FromBase64String(line.Split(' ')[^1]));
                    await WriteReplyAsync(stream, credentials == ExpectedCredentials ? "235 2.7.0 welcome" : "535 5.7.139 basic authentication is disabled");
                    break;
                case "RCPT":
                    var address = line[(line.IndexOf('<', StringComparison.Ordinal) + 1)..line.IndexOf('>', StringComparison.Ordinal)];
                    var refusal = ValidateRecipient(address);
                    if (refusal is null) recipients.Add(address);
                    await WriteReplyAsync(stream, refusal ?? "250 ok");
                    break;
                case "DATA":
                    await WriteReplyAsync(stream, "354 go on");
                    while (await reader.ReadLineAsync(_shutdown.Token) is not ("." or null)) { }
                    MessageRecipients.Enqueue(string.Join(' ', recipients));
                    recipients.Clear();
                    await WriteReplyAsync(stream, "250 taken");
                    break;
                default:
                    await WriteReplyAsync(stream, "250 ok");
                    break;
            }
        }
    }

    private async Task<Stream> NegotiateTlsAsync(Stream stream)
    {
        var sslStream = new SslStream(stream);
        await sslStream.AuthenticateAsServerAsync(new() { ServerCertificate = _certificate }, _shutdown.Token);
        return sslStream;
    }

    private Task WriteReplyAsync(Stream stream, string line) => stream.WriteAsync(Encoding.ASCII.GetBytes(line + "\r\n"), _shutdown.Token).AsTask();

    private static X509Certificate2 CreateCertificate()
    {
        using var key = ECDsa.Create(ECCurve.NamedCurves.nistP256);
        var request = new CertificateRequest("CN=stand-in.example", key, HashAlgorithmName.SHA256);
        return request.CreateSelfSigned(DateTimeOffset.UtcNow.AddDays(-1), DateTimeOffset.UtcNow.AddDays(1));
    }
}
