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
    private readonly CancellationTokenSource _stop = new();
    private readonly X509Certificate2 _certificate = Certificate();
    private readonly Task _accepting;

    public MailServerStandIn()
    {
        _listener.Start();
        _accepting = Accept();
    }

    /// <summary>The port that the server listens on at 127.0.0.1.</summary>
    public int Port => ((IPEndPoint)_listener.LocalEndpoint).Port;

    /// <summary>Returns the SMTP rejection for a recipient address, or null to accept the recipient.</summary>
    public Func<string, string?> Judge { get; init; } = _ => null;

    /// <summary>Whether the server requires a TLS handshake before it sends its greeting.</summary>
    public bool HasTlsFirst { get; init; }

    /// <summary>Whether the server accepts connections but never responds.</summary>
    public bool IsSilent { get; init; }

    /// <summary>The decoded credentials that <c>AUTH</c> must send, or null if the server offers no authentication.</summary>
    public string? Login { get; init; }

    /// <summary>The recipients of each received message, separated by spaces.</summary>
    public ConcurrentQueue<string> Messages { get; } = [];

    public async ValueTask DisposeAsync()
    {
        await _stop.CancelAsync();
        _listener.Stop();
        await _accepting.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        _certificate.Dispose();
        _stop.Dispose();
    }

    private async Task Accept()
    {
        var open = new List<Task>();
        try
        {
            while (true) open.Add(Serve(await _listener.AcceptTcpClientAsync(_stop.Token)));
        }
        finally
        {
            foreach (var connection in open) await connection.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }
    }

    private async Task Serve(TcpClient client)
    {
        using var _ = client;
        Stream stream = client.GetStream();
        // Discard the input, in order to detect when the client disconnects.
        if (IsSilent) await stream.CopyToAsync(Stream.Null, _stop.Token);
        if (HasTlsFirst) stream = await Secure(stream);
        using var reader = new StreamReader(stream, Encoding.ASCII);
        await Say(stream, "220 stand-in.example ESMTP");
        var recipients = new List<string>();
        while (await reader.ReadLineAsync(_stop.Token) is { } line)
        {
            var verb = line.Split(' ', ':')[0].ToUpperInvariant();
            switch (verb)
            {
                case "EHLO":
                    await Say(stream, Login is null ? "250 stand-in.example" : "250-stand-in.example\r\n250 AUTH XOAUTH2 PLAIN");
                    break;
                case "AUTH":
                    var given = Encoding.UTF8.GetString(Convert.FromBase64String(line.Split(' ')[^1]));
                    await Say(stream, given == Login ? "235 2.7.0 welcome" : "535 5.7.139 basic authentication is disabled");
                    break;
                case "RCPT":
                    var address = line[(line.IndexOf('<', StringComparison.Ordinal) + 1)..line.IndexOf('>', StringComparison.Ordinal)];
                    var refusal = Judge(address);
                    if (refusal is null) recipients.Add(address);
                    await Say(stream, refusal ?? "250 ok");
                    break;
                case "DATA":
                    await Say(stream, "354 go on");
                    while (await reader.ReadLineAsync(_stop.Token) is not ("." or null)) { }
                    Messages.Enqueue(string.Join(' ', recipients));
                    recipients.Clear();
                    await Say(stream, "250 taken");
                    break;
                default:
                    await Say(stream, "250 ok");
                    break;
            }
        }
    }

    private async Task<Stream> Secure(Stream stream)
    {
        var secure = new SslStream(stream);
        await secure.AuthenticateAsServerAsync(new() { ServerCertificate = _certificate }, _stop.Token);
        return secure;
    }

    private Task Say(Stream stream, string line) => stream.WriteAsync(Encoding.ASCII.GetBytes(line + "\r\n"), _stop.Token).AsTask();

    private static X509Certificate2 Certificate()
    {
        using var key = ECDsa.Create(ECCurve.NamedCurves.nistP256);
        var request = new CertificateRequest("CN=stand-in.example", key, HashAlgorithmName.SHA256);
        return request.CreateSelfSigned(DateTimeOffset.UtcNow.AddDays(-1), DateTimeOffset.UtcNow.AddDays(1));
    }
}
