using System.Net.Security;
using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using Cavra.Actors.Credentials.Vault;

namespace Cavra.Actors.VaultIntegration.Logins;

/// <summary>Maintains a Vault connection that presents the current client certificate.</summary>
internal sealed class VaultCertificateConnectionCache(VaultOptions options, TimeProvider time) : IDisposable
{
    private readonly Lock _lock = new();
    private VaultCertificateConnection? _current;

    /// <summary>Reads the certificate file, and opens a new connection if it has changed.</summary>
    /// <exception cref="VaultException">The files are unreadable or do not match.</exception>
    internal async Task<VaultCertificateConnection> GetConnectionAsync(CancellationToken cancellationToken)
    {
        var chain = await VaultSecretFileReader.ReadSecretAsync(
            options.CertificateFile, options.GetLoginVariable("CLIENT_CERT_FILE"), cancellationToken);
        if (_current is { } unchanged && unchanged.ChainPem == chain)
            return unchanged;
        var key = await VaultSecretFileReader.ReadSecretAsync(options.SecretFile, options.GetLoginVariable("CLIENT_KEY_FILE"), cancellationToken);
        // The previous connection is left to the garbage collector, because running steps still renew their tokens on it.
        lock (_lock) return _current = _current?.ChainPem == chain ? _current : CreateConnection(chain, key);
    }

    public void Dispose() => _current?.Client.Dispose();

    private VaultCertificateConnection CreateConnection(string chain, string key)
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

    internal sealed record VaultCertificateConnection(VaultClient Client, X509Certificate2 Certificate, string ChainPem);
}
