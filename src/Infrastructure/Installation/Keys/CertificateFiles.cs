using System.Net.Security;
using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;

namespace Cavra.Actors.Installation.Keys;

/// <summary>
/// A certificate, its key and the CA that judges the other side. The files are read again every few seconds, for cert-manager and others renew them
/// in place; what does not fit together yet, because one file was written and the next was not, leaves the old ones in force.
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

    /// <param name="name">For logs and metrics: <c>agent_port</c>, <c>cluster</c>, <c>worker</c>.</param>
    /// <param name="certificate">PEM of the certificate.</param>
    /// <param name="key">PEM of its key.</param>
    /// <param name="authority">PEM of the CA; of several while one replaces another.</param>
    /// <param name="time">The machine's clock: TLS is judged by no other.</param>
    /// <param name="judge">Why a loaded certificate must not be used; null when it may.</param>
    /// <exception cref="CryptographicException">The files hold no such thing, or do not belong together.</exception>
    /// <exception cref="IOException">One cannot be read.</exception>
    public CertificateFiles(string name, string certificate, string key, string authority, TimeProvider time, Func<LoadedCertificate, string?> judge)
    {
        (Name, _paths, _time, _judge) = (name, [certificate, key, authority], time, judge);
        var texts = Read();
        (_seen, _current) = (HashOf(texts), Load(texts));
        _timer = time.CreateTimer(_ => Look(), null, LookAgain, LookAgain);
    }

    /// <summary>Whose it is.</summary>
    public string Name { get; }

    /// <summary>What is in force.</summary>
    public LoadedCertificate Current => _current;

    /// <summary>Called at renewals and for what will become a problem; set by the class that logs them.</summary>
    public Action<CertificateNews> Tell { get; set; } = _ => { };

    /// <summary>Looks whether the files have changed.</summary>
    public void Look()
    {
        lock (_gate)
        {
            var problem = Renew();
            // Twice the same: not the moment between two files any more.
            if (problem is not null && _isUnfit) Remind(
                $"the renewed {Name} certificate cannot be used, and the previous one expires at {_current.Ends:u}: {problem}");
            else if (_current.IsNearItsEnd(_time.GetUtcNow())) Remind(
                $"the {Name} certificate expires at {_current.Ends:u} and has not been renewed: {_paths[0]}");
            _isUnfit = problem is not null;
        }
    }

    /// <summary>TLS as a client that shows this certificate and trusts this CA alone.</summary>
    public SslClientAuthenticationOptions ForClient() => new()
    {
        LocalCertificateSelectionCallback = (_, _, _, _, _) => _current.Own,
        RemoteCertificateValidationCallback = (_, certificate, _, errors) =>
            (errors & ~SslPolicyErrors.RemoteCertificateChainErrors) == SslPolicyErrors.None && certificate is X509Certificate2 server
                && _current.Signed(server, "1.3.6.1.5.5.7.3.1"),
        CertificateRevocationCheckMode = X509RevocationMode.NoCheck,
        // A resumed session would still stand for the certificate that it began with.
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

/// <summary>Something that operators are to know of a certificate.</summary>
/// <param name="IsWarning">Whether somebody has to do something.</param>
/// <param name="Text">What; no secret.</param>
public sealed record CertificateNews(bool IsWarning, string Text);
