using System.Net;
using System.Net.Security;
using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;

namespace Cavra.Actors.WorkerAgent.Connectors;

/// <summary>
/// The HTTP client of a step. The step reaches what it lists and nothing else, so neither a proxy nor a redirection would lead anywhere.
/// </summary>
internal sealed class ServiceClient : IDisposable
{
    private ServiceClient(X509Certificate2Collection? authorities)
    {
        var handler = new SocketsHttpHandler
        {
            UseProxy = false,
            AllowAutoRedirect = false,
            UseCookies = false,
            AutomaticDecompression = DecompressionMethods.All,
            PlaintextStreamFilter = (connection, _) =>
            {
                IsConnected = true;
                return ValueTask.FromResult(connection.PlaintextStream);
            },
        };
        if (authorities is not null)
        {
            var policy = new X509ChainPolicy { TrustMode = X509ChainTrustMode.CustomRootTrust, RevocationMode = X509RevocationMode.NoCheck };
            policy.CustomTrustStore.AddRange(authorities);
            handler.SslOptions = new SslClientAuthenticationOptions { CertificateChainPolicy = policy };
        }

        Http = new HttpClient(handler) { Timeout = Timeout.InfiniteTimeSpan };
    }

    internal HttpClient Http { get; }

    /// <summary>Whether there was a connection on which a request can have been sent.</summary>
    internal bool IsConnected { get; private set; }

    /// <summary>A client that trusts the machine's authorities, or only those of a file.</summary>
    /// <param name="file">Certificates in PEM form; null for the machine's.</param>
    /// <param name="problem">What is wrong with the file.</param>
    internal static ServiceClient? Open(string? file, out string? problem)
    {
        problem = null;
        if (file is null)
            return new ServiceClient(null);
        var authorities = new X509Certificate2Collection();
        try
        {
            authorities.ImportFromPemFile(file);
        }
        catch (Exception error) when (error is IOException or UnauthorizedAccessException or CryptographicException)
        {
            problem = $"--ca {file} cannot be read: {error.Message}";
            return null;
        }

        if (authorities.Count > 0)
            return new ServiceClient(authorities);
        problem = $"--ca {file} does not contain a PEM certificate";
        return null;
    }

    /// <summary>An error in one line, with its cause.</summary>
    internal static string Words(Exception error, bool hasOwnAuthority)
    {
        var text = error.InnerException is { } inner ? $"{error.Message} {inner.Message}" : error.Message;
        var isUntrusted = !hasOwnAuthority && error is HttpRequestException { HttpRequestError: HttpRequestError.SecureConnectionError };
        return text.ReplaceLineEndings(" ") + (isUntrusted ? " If the service uses a private CA, specify it with --ca FILE." : "");
    }

    public void Dispose() => Http.Dispose();
}
