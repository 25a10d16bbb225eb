using System.Net.Security;
using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using Cavra.Actors.Credentials.Vault;

namespace Cavra.Actors.VaultIntegration.Logins;

/// <summary>Maintains a Vault connection that presents the current client certificate.</summary>
internal sealed class ClientCertificate(VaultOptions options, TimeProvider time) : IDisposable
{
    private readonly Lock _gate = new();
    private Connection? _current;

    /// <summary>Reads the certificate file, and opens a new connection if it has changed.</summary>
    /// <exception cref="VaultException">The files are unreadable or do not match.</exception>
    internal async Task<Connection> ConnectAsync(CancellationToken cancellationToken)
    {
        var chain = await SecretFile.ReadAsync(options.CertificateFile, options.GetLoginVariable("CLIENT_CERT_FILE"), cancellationToken);
        if (_current is { } unchanged && unchanged.ChainPem == chain) return unchanged;
        var key = await SecretFile.ReadAsync(options.SecretFile, options.GetLoginVariable("CLIENT_KEY_FILE"), cancellationToken);
        // The previous connection is left to the garbage collector, because running steps still renew their tokens on it.
        lock (_gate) return _current = _current?.ChainPem == chain ? _current : Open(chain, key);
    }

    public void Dispose() => _current?.Client.Dispose();

    private Connection Open(string chain, string key)
    {
        try
        {
            var certificate = X509Certificate2.CreateFromPem(chain, key);
            var intermediates = new X509Certificate2Collection();
            intermediates.ImportFromPem(chain);
            var context = SslStreamCertificateContext.Create(certificate, intermediates, offline: true);
            return new(new VaultClient(options, time, tls => tls.ClientCertificateContext = context), certificate, chain);
        }
        catch (Exception error) when (error is CryptographicException or ArgumentException)
        {
            throw new VaultException(
                $"{options.CertificateFile} and {options.SecretFile} must contain a PEM certificate and its unencrypted private key");
        }
        catch (VaultSettingException error)
        {
            throw new VaultException(error.Message);
        }
    }

    internal sealed record Connection(VaultClient Client, X509Certificate2 Certificate, string ChainPem);
}
