using Cavra.Actors.Cli.Terminal;
using Cavra.Actors.Installation.Keys;

namespace Cavra.Actors.Cli.Connection;

/// <summary>Explains failed TLS handshakes, whose outer exception says only "see inner exception".</summary>
internal static class TlsErrorFormatter
{
    /// <summary>Returns the cause and the fix, or null if the request failed for another reason.</summary>
    internal static string? Format(HttpRequestException error) =>
        error.HttpRequestError != HttpRequestError.SecureConnectionError ? null
        : CertificateChainValidator.IsUntrustedCertificateError(error)
            ? $"its TLS certificate is not from a trusted CA. To trust a private CA, run `{CliExecutable.Name} login SERVER --ca-file FILE`."
            : error.GetBaseException().Message;
}
