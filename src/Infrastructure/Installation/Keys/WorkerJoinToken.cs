using System.Buffers.Text;
using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;

namespace Cavra.Actors.Installation.Keys;

/// <summary>
/// A join token: the worker port's URL, the CAs to trust, and a short-lived client certificate with its key. The holder proves that it has
/// the token in the TLS handshake, so the secret is never sent and the worker port accepts no anonymous connections.
/// </summary>
public sealed class WorkerJoinToken
{
    public const int MaxLength = 16 * 1024;

    public static readonly TimeSpan Lifetime = TimeSpan.FromHours(1);

    private const string Prefix = "cavra-join-1";

    private WorkerJoinToken(string text, Uri url, LoadedCertificate credential, WorkerJoinGrant grant) =>
        (Text, WorkerUrl, Credential, Grant) = (text, url, credential, grant);

    /// <summary>The secret text that the user pastes.</summary>
    public string Text { get; }

    public Uri WorkerUrl { get; }

    public LoadedCertificate Credential { get; }

    public WorkerJoinGrant Grant { get; }

    /// <summary>The token's ID, which is not secret.</summary>
    public string Id => GetId(Credential.Certificate);

    /// <summary>Returns the ID of the token that a certificate belongs to. It is part of the signed content, unlike a fingerprint.</summary>
    public static string GetId(X509Certificate2 certificate) => Convert.ToHexStringLower(certificate.SerialNumberBytes.Span);

    /// <summary>Returns the URL if it is an HTTPS URL with only a host and a port, or null.</summary>
    public static Uri? ParseWorkerUrl(string text) =>
        Uri.TryCreate(text, UriKind.Absolute, out var url) && url is { Scheme: "https", UserInfo: "", PathAndQuery: "/", Fragment: "" } ? url : null;

    /// <summary>Issues a token for a valid grant.</summary>
    /// <param name="trustedCaPem">The CAs of all worker ports.</param>
    public static WorkerJoinToken Create(
        WorkerCertificateAuthority authority, WorkerJoinGrant grant, Uri workerUrl, string trustedCaPem, DateTimeOffset now)
    {
        using var key = ECDsa.Create(ECCurve.NamedCurves.nistP256);
        using var certificate = X509Certificate2.CreateFromPem(authority.SignClientKey(grant.BuildTokenSubject(), key, now, Lifetime));
        var authorities = new X509Certificate2Collection();
        authorities.ImportFromPem(trustedCaPem);
        byte[][] parts =
        [
            Encoding.UTF8.GetBytes(workerUrl.GetLeftPart(UriPartial.Authority)), key.ExportPkcs8PrivateKey(), certificate.RawData,
            .. authorities.Select(a => a.RawData),
        ];
        return Parse(string.Join('.', parts.Select(part => Base64Url.EncodeToString(part)).Prepend(Prefix)))
            ?? throw new ArgumentException("The grant or the URL is invalid.", nameof(grant));
    }

    /// <summary>Parses a token, ignoring white space that copying added. Returns null if it is incomplete or damaged.</summary>
    public static WorkerJoinToken? Parse(string pasted)
    {
        var text = string.Concat(pasted.Where(c => !char.IsWhiteSpace(c)));
        if (text.Length > MaxLength || text.Split('.') is not [Prefix, var url, var key, var certificate, .. { Length: > 0 } authorities])
            return null;
        static string ToPem(string label, string part) => PemEncoding.WriteString(label, Base64Url.DecodeFromChars(part)) + "\n";
        try
        {
            var credential = LoadedCertificate.FromPem(
                ToPem("CERTIFICATE", certificate), ToPem("PRIVATE KEY", key), string.Concat(authorities.Select(a => ToPem("CERTIFICATE", a))));
            return ParseWorkerUrl(Encoding.UTF8.GetString(Base64Url.DecodeFromChars(url))) is { } workerUrl
                && WorkerJoinGrant.FromCertificate(credential.Certificate) is { } grant
                ? new WorkerJoinToken(text, workerUrl, credential, grant)
                : null;
        }
        catch (Exception e) when (e is FormatException or CryptographicException or ArgumentException)
        {
            return null;
        }
    }

    /// <summary>Returns only the ID, never the secret.</summary>
    public override string ToString() => $"join token {Id}";
}
