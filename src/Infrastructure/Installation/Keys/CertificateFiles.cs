using System.Net.Security;
using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;

namespace Cavra.Actors.Installation.Keys;

/// <summary>
/// Loads a certificate, its key and the CA that validates the peer. The files are polled every few seconds because tools such as
/// cert-manager renew them in place. While a renewal is only partly written, the previous certificate stays active.
/// </summary>
public sealed class CertificateFiles : IDisposable
{
    private static readonly TimeSpan LookAgain = TimeSpan.FromSeconds(10);
    private static readonly TimeSpan RemindAgain = TimeSpan.FromHours(12);
    private readonly string[] _paths;
    private readonly Func<LoadedCertificate, string?> _judge;
    private readonly TimeProvider _time;
    private readonly ITimer _timer;
    private readonly Lock _gate = new();
    private volatile LoadedCertificate _current;
    private byte[] _seen;
    private bool _isUnfit;
    private DateTimeOffset _reminded = DateTimeOffset.MinValue;

    /// <summary>Loads the certificate and starts polling its files.</summary>
    /// <param name="name">The name used in logs and metrics: <c>agent_port</c>, <c>cluster</c> or <c>worker</c>.</param>
    /// <param name="certificate">The path of the certificate's PEM file.</param>
    /// <param name="key">The path of the private key's PEM file.</param>
    /// <param name="authority">The path of the CA's PEM file, which may contain several CAs during a rotation.</param>
    /// <param name="time">The system clock, because TLS validation always uses real time.</param>
    /// <param name="judge">Returns the reason that a loaded certificate must not be used, or null if it is acceptable.</param>
    /// <exception cref="CryptographicException">The files are invalid or do not match each other.</exception>
    /// <exception cref="IOException">A file cannot be read.</exception>
    public CertificateFiles(string name, string certificate, string key, string authority, TimeProvider time, Func<LoadedCertificate, string?> judge)
    {
        (Name, _paths, _time, _judge) = (name, [certificate, key, authority], time, judge);
        var texts = Read();
        (_seen, _current) = (HashOf(texts), Load(texts));
        _timer = time.CreateTimer(_ => Look(), null, LookAgain, LookAgain);
    }

    /// <summary>The certificate's name in logs and metrics.</summary>
    public string Name { get; }

    /// <summary>The certificate that is currently active.</summary>
    public LoadedCertificate Current => _current;

    /// <summary>Called when the certificate is renewed or needs attention. The class that logs these events sets it.</summary>
    public Action<CertificateNews> Tell { get; set; } = _ => { };

    /// <summary>Reloads the files if they changed, and warns if the renewal is unusable or overdue.</summary>
    public void Look()
    {
        lock (_gate)
        {
            var problem = Renew();
            // Warn only after two consecutive failures, because a single one may be caused by a partly written renewal.
            if (problem is not null && _isUnfit) Remind(
                $"the renewed {Name} certificate cannot be used, and the previous one expires at {_current.Ends:u}: {problem}");
            else if (_current.IsNearItsEnd(_time.GetUtcNow())) Remind(
                $"the {Name} certificate expires at {_current.Ends:u} and has not been renewed: {_paths[0]}");
            _isUnfit = problem is not null;
        }
    }

    /// <summary>Creates TLS client options that present this certificate and trust only this CA.</summary>
    public SslClientAuthenticationOptions ForClient() => new()
    {
        LocalCertificateSelectionCallback = (_, _, _, _, _) => _current.Own,
        RemoteCertificateValidationCallback = (_, certificate, _, errors) =>
            (errors & ~SslPolicyErrors.RemoteCertificateChainErrors) == SslPolicyErrors.None && certificate is X509Certificate2 server
                && _current.Signed(server, "1.3.6.1.5.5.7.3.1"),
        CertificateRevocationCheckMode = X509RevocationMode.NoCheck,
        // Disable resumption, because a resumed TLS session would keep using the certificate that it started with.
        AllowTlsResume = false,
    };

    /// <inheritdoc/>
    public void Dispose() => _timer.Dispose();

    private string? Renew()
    {
        try
        {
            var texts = Read();
            var hash = HashOf(texts);
            if (hash.AsSpan().SequenceEqual(_seen)) return null;
            _current = Load(texts);
            (_seen, _reminded) = (hash, DateTimeOffset.MinValue);
            Tell(new CertificateNews(IsWarning: false, $"the {Name} certificate was renewed and is valid until {_current.Ends:u}"));
            return null;
        }
        catch (Exception e) when (e is CryptographicException or ArgumentException or IOException or UnauthorizedAccessException)
        {
            return e.Message;
        }
    }

    private void Remind(string text)
    {
        var now = _time.GetUtcNow();
        if (now - _reminded < RemindAgain) return;
        _reminded = now;
        Tell(new CertificateNews(IsWarning: true, text));
    }

    private string[] Read() => [.. _paths.Select(File.ReadAllText)];

    private static byte[] HashOf(string[] texts) => SHA256.HashData(Encoding.UTF8.GetBytes(string.Join('\0', texts)));

    private LoadedCertificate Load(string[] texts)
    {
        var loaded = LoadedCertificate.From(texts[0], texts[1], texts[2]);
        return _judge(loaded) is { } problem ? throw new CryptographicException(problem) : loaded;
    }
}

/// <summary>A message for operators about a certificate.</summary>
/// <param name="IsWarning">Whether an operator needs to act.</param>
/// <param name="Text">The message, which contains no secrets.</param>
public sealed record CertificateNews(bool IsWarning, string Text);
