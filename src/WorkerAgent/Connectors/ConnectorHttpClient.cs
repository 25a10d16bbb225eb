using System.Net;
using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using Cavra.Actors.Installation.Keys;

namespace Cavra.Actors.WorkerAgent.Connectors;

/// <summary>
/// The HTTP client of a connector step. Proxies and redirects are disabled because the step can reach only the destinations that it lists.
/// </summary>
internal sealed class ConnectorHttpClient : IDisposable
{
    private ConnectorHttpClient(X509Certificate2Collection? authorities)
    {
        var handler = new SocketsHttpHandler
        {
            UseProxy = false,
            AllowAutoRedirect = false,
            UseCookies = false,
            AutomaticDecompression = DecompressionMethods.All,
            PlaintextStreamFilter = (connection, _) =>
            {
                HasConnected = true;
                return ValueTask.FromResult(connection.PlaintextStream);
            },
        };
        if (authorities is not null) handler.SslOptions = CertificateChainValidator.CreateExclusiveOptions(authorities);
        Http = new HttpClient(handler) { Timeout = Timeout.InfiniteTimeSpan };
    }

    internal HttpClient Http { get; }

    /// <summary>Whether a connection was ever established, meaning that a request may have been sent.</summary>
    internal bool HasConnected { get; private set; }

    /// <summary>Creates a client that trusts either the system's CAs or only those in a file. Returns null if the file is unusable.</summary>
    /// <param name="caFile">A PEM file with CA certificates, or null to use the system's CAs.</param>
    /// <param name="problem">The reason why the file is unusable.</param>
    internal static ConnectorHttpClient? Create(string? caFile, out string? problem)
    {
        problem = null;
        if (caFile is null)
            return new ConnectorHttpClient(null);
        var authorities = new X509Certificate2Collection();
        try
        {
            authorities.ImportFromPemFile(caFile);
        }
        catch (Exception error) when (error is IOException or UnauthorizedAccessException or CryptographicException)
        {
            problem = $"--ca {caFile} cannot be read: {error.Message}";
            return null;
        }

        if (authorities.Count > 0)
            return new ConnectorHttpClient(authorities);
        problem = $"--ca {caFile} does not contain a PEM certificate";
        return null;
    }

    /// <summary>Formats an exception and its inner exception as one line.</summary>
    internal static string FormatError(Exception error, bool hasCustomCa)
    {
        var text = error.InnerException is { } inner ? $"{error.Message} {inner.Message}" : error.Message;
        var isUntrusted = !hasCustomCa && error is HttpRequestException { HttpRequestError: HttpRequestError.SecureConnectionError };
        return text.ReplaceLineEndings(" ") + (isUntrusted ? " If the service uses a private CA, specify it with --ca FILE." : "");
    }

    public void Dispose() => Http.Dispose();
}
