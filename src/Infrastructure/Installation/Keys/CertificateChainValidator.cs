using System.Net.Security;
using System.Security.Authentication;
using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;

namespace Cavra.Actors.Installation.Keys;

/// <summary>
/// Validates a TLS server's certificate against configured CAs. .NET trusts only self-signed roots, whereas kubectl, vault and curl trust
/// every certificate in a CA file, so this class also accepts a valid chain that ends at a configured intermediate CA.
/// </summary>
public static class CertificateChainValidator
{
    private const int MaxFileBytes = 1 << 20;
    private const X509ChainStatusFlags MissingRoot = X509ChainStatusFlags.PartialChain | X509ChainStatusFlags.UntrustedRoot;

    /// <summary>Returns the certificates of a PEM file as PEM, without anything else that the file contains, such as a private key.</summary>
    /// <exception cref="InvalidDataException">The file is unusable. The message is phrased to follow the file's name.</exception>
    public static string ReadCaFile(string path)
    {
        try
        {
            using var file = File.OpenRead(path);
            var buffer = new byte[MaxFileBytes + 1];
            var length = file.ReadAtLeast(buffer, buffer.Length, throwOnEndOfStream: false);
            if (length > MaxFileBytes) throw new InvalidDataException("is larger than 1 MiB");
            using var reader = new StreamReader(new MemoryStream(buffer, 0, length));
            var authorities = ParsePem(reader.ReadToEnd());
            return authorities.Count > 0 ? authorities.ExportCertificatePems() : throw new InvalidDataException("contains no PEM certificate");
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException or CryptographicException or ArgumentException)
        {
            throw new InvalidDataException($"cannot be read: {e.Message.TrimEnd('.')}", e);
        }
    }

    /// <exception cref="CryptographicException">A certificate is malformed.</exception>
    public static X509Certificate2Collection ParsePem(string pem)
    {
        var authorities = new X509Certificate2Collection();
        authorities.ImportFromPem(pem);
        return authorities;
    }

    /// <summary>Creates TLS options that trust these CAs instead of the system's.</summary>
    public static SslClientAuthenticationOptions CreateExclusiveOptions(X509Certificate2Collection authorities, bool canDownloadIssuers = true)
    {
        var policy = new X509ChainPolicy
        {
            TrustMode = X509ChainTrustMode.CustomRootTrust,
            RevocationMode = X509RevocationMode.NoCheck,
            DisableCertificateDownloads = !canDownloadIssuers,
        };
        policy.CustomTrustStore.AddRange(authorities);
        return new() { CertificateChainPolicy = policy, RemoteCertificateValidationCallback = CreateCallback(authorities) };
    }

    /// <summary>Creates TLS options that trust the system's CAs and, if <paramref name="pem"/> is not null, the CAs in it.</summary>
    public static SslClientAuthenticationOptions CreateAdditionalOptions(string? pem) =>
        new() { RemoteCertificateValidationCallback = pem is null ? null : CreateCallback(ParsePem(pem)) };

    /// <summary>Returns whether a request failed because the server's certificate does not lead to a trusted CA.</summary>
    public static bool IsUntrustedCertificateError(Exception error) => error.GetBaseException() is AuthenticationException { Message: var message }
        && (message.Contains(nameof(X509ChainStatusFlags.UntrustedRoot), StringComparison.Ordinal)
            || message.Contains(nameof(X509ChainStatusFlags.PartialChain), StringComparison.Ordinal));

    /// <summary>Returns what is wrong with the chain from a server's certificate to one of the CAs. The host name is not checked.</summary>
    /// <param name="presented">The chain that the TLS handshake built. Its policy has the server's intermediates and the required key usage.</param>
    public static X509ChainStatusFlags GetChainErrors(X509Certificate2 leaf, X509Chain presented, X509Certificate2Collection authorities)
    {
        using var chain = new X509Chain { ChainPolicy = presented.ChainPolicy.Clone() };
        chain.ChainPolicy.TrustMode = X509ChainTrustMode.CustomRootTrust;
        chain.ChainPolicy.CustomTrustStore.Clear();
        chain.ChainPolicy.CustomTrustStore.AddRange(authorities);
        chain.ChainPolicy.ExtraStore.AddRange(authorities);
        if (chain.Build(leaf)) return X509ChainStatusFlags.NoError;
        var errors = X509ChainStatusFlags.NoError;
        var now = TimeProvider.System.GetUtcNow().UtcDateTime;
        foreach (var element in chain.ChainElements)
        {
            var certificate = element.Certificate;
            errors = element.ChainElementStatus.Aggregate(errors, (all, status) => all | status.Status);
            // OpenSSL does not check the dates of the last certificate in a partial chain.
            if (now < certificate.NotBefore.ToUniversalTime() || now > certificate.NotAfter.ToUniversalTime())
                errors |= X509ChainStatusFlags.NotTimeValid;
            if (authorities.Any(a => a.RawDataMemory.Span.SequenceEqual(certificate.RawDataMemory.Span))) return errors & ~MissingRoot;
        }

        return (errors & MissingRoot) == X509ChainStatusFlags.NoError ? errors | X509ChainStatusFlags.PartialChain : errors;
    }

    // The callback throws, because returning false would replace the reason with "rejected by the provided callback".
    private static RemoteCertificateValidationCallback CreateCallback(X509Certificate2Collection authorities) => (_, certificate, chain, errors) =>
    {
        if (errors == SslPolicyErrors.None) return true;
        var otherErrors = errors & ~SslPolicyErrors.RemoteCertificateChainErrors;
        if (otherErrors != SslPolicyErrors.None || certificate is not X509Certificate2 leaf || chain is null)
            throw new AuthenticationException($"The remote certificate is invalid according to the validation procedure: {otherErrors}");
        var chainErrors = GetChainErrors(leaf, chain, authorities);
        return chainErrors == X509ChainStatusFlags.NoError
            ? true
            : throw new AuthenticationException($"The remote certificate is invalid because of errors in the certificate chain: {chainErrors}");
    };
}
