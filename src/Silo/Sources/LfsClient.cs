using System.Net;
using System.Net.Http.Headers;
using System.Security.Cryptography;
using System.Text.Json.Nodes;
using Cavra.Actors.Application.Sources;

namespace Cavra.Actors.Silo.Sources;

/// <summary>A URL and the headers to send to it, as specified by an LFS server. Both can contain tokens.</summary>
/// <param name="IsAuthenticated">Whether the request needs no further credentials.</param>
internal sealed record LfsLink(Uri Url, IReadOnlyDictionary<string, string> Headers, bool IsAuthenticated)
{
    /// <summary>Reads an object with <c>href</c> and <c>header</c> fields. Returns null if it has no valid URL.</summary>
    public static LfsLink? FromJson(JsonNode? json, bool isAuthenticated)
    {
        if (!Uri.TryCreate((string?)json?["href"], UriKind.Absolute, out var url)) return null;
        var headers = new Dictionary<string, string>(StringComparer.OrdinalIgnoreCase);
        foreach (var (name, value) in json!["header"]?.AsObject() ?? [])
        {
            if ((string?)value is { } text && !text.Any(char.IsControl)) headers[name] = text;
        }

        return new(url, headers, isAuthenticated);
    }
}

/// <summary>
/// Implements the download side of the Git LFS batch API. The git-lfs program is not used because it connects to any URL that the
/// repository or the server names, which would bypass the egress check.
/// </summary>
/// <param name="http">A client whose handler comes from <see cref="LfsHttpHandlerFactory"/>.</param>
/// <param name="access">The access to the LFS server. Its token is sent only to that server.</param>
internal sealed class LfsClient(HttpClient http, GitRemoteAccess access)
{
    /// <summary>The error code of all LFS failures.</summary>
    public const string ErrorCode = "lfs_unavailable";

    private const string MediaType = "application/vnd.git-lfs+json";
    private const int MaxRedirects = 5;
    private const int MaxBatchResponseBytes = 4 << 20;

    /// <summary>Returns the download links of the objects that the server has, by object ID.</summary>
    public async Task<Dictionary<string, LfsLink>> RequestDownloadsAsync(
        LfsLink endpoint, IEnumerable<LfsPointer> pointers, CancellationToken cancellationToken)
    {
        var request = new JsonObject
        {
            ["operation"] = "download",
            ["transfers"] = new JsonArray("basic"),
            ["objects"] = new JsonArray([.. pointers.Select(p => new JsonObject { ["oid"] = p.ObjectId, ["size"] = p.Size })]),
        };
        var batch = endpoint with { Url = new(endpoint.Url.AbsoluteUri.TrimEnd('/') + "/objects/batch") };
        using var response = await SendAsync(batch, request.ToJsonString(), cancellationToken);
        await response.Content.LoadIntoBufferAsync(MaxBatchResponseBytes, cancellationToken);
        var links = new Dictionary<string, LfsLink>(StringComparer.Ordinal);
        foreach (var item in JsonNode.Parse(await response.Content.ReadAsStringAsync(cancellationToken))?["objects"]?.AsArray() ?? [])
        {
            if ((string?)item?["oid"] is { } id && LfsLink.FromJson(item["actions"]?["download"], (bool?)item["authenticated"] == true) is { } link)
                links[id] = link;
        }

        return links;
    }

    /// <summary>Downloads an object to a file, and verifies its size and hash.</summary>
    public async Task DownloadObjectAsync(LfsLink link, LfsPointer pointer, string destination, CancellationToken cancellationToken)
    {
        using var response = await SendAsync(link, body: null, cancellationToken);
        await using var content = await response.Content.ReadAsStreamAsync(cancellationToken);
        await using var file = File.Create(destination);
        using var hash = IncrementalHash.CreateHash(HashAlgorithmName.SHA256);
        var buffer = new byte[64 * 1024];
        while (file.Position <= pointer.Size && await content.ReadAsync(buffer, cancellationToken) is > 0 and var count)
        {
            hash.AppendData(buffer, 0, count);
            await file.WriteAsync(buffer.AsMemory(0, count), cancellationToken);
        }

        if (file.Position != pointer.Size || Convert.ToHexStringLower(hash.GetHashAndReset()) != pointer.ObjectId)
            throw new SourceException(ErrorCode, $"The file downloaded from {link.Url.Authority} does not match the hash in the commit.");
        // Later syncs trust the cached file, so its content must survive a power loss.
        file.Flush(flushToDisk: true);
    }

    private async Task<HttpResponseMessage> SendAsync(LfsLink link, string? body, CancellationToken cancellationToken)
    {
        for (var redirects = 0; ; redirects++)
        {
            if (link.Url.Scheme != Uri.UriSchemeHttps) throw new SourceException(ErrorCode, $"The Git LFS URL for {link.Url.Authority} does not use HTTPS.");
            using var request = CreateRequest(link, body);
            var response = await http.SendAsync(request, HttpCompletionOption.ResponseHeadersRead, cancellationToken);
            if (response.IsSuccessStatusCode) return response;
            var (status, location) = (response.StatusCode, response.Headers.Location);
            response.Dispose();
            if ((int)status is < 300 or > 399 || redirects == MaxRedirects || !Uri.TryCreate(link.Url, location, out var next))
                throw new SourceException(
                    ErrorCode,
                    $"{link.Url.Authority} responded with HTTP {(int)status}."
                    + (status == HttpStatusCode.Unauthorized ? " The credential is sent only to the server in the repository's URL." : ""));
            // The headers can contain a token, so they never follow a redirect to another server.
            var headers = next.Authority == link.Url.Authority ? link.Headers : ImmutableDictionary<string, string>.Empty;
            link = link with { Url = next, Headers = headers };
        }
    }

    private HttpRequestMessage CreateRequest(LfsLink link, string? body)
    {
        var request = new HttpRequestMessage(body is null ? HttpMethod.Get : HttpMethod.Post, link.Url);
        request.Headers.UserAgent.ParseAdd("git-lfs/3.0 (Cavra)");
        if (body is not null)
        {
            request.Content = new StringContent(body, Encoding.UTF8, MediaType);
            request.Headers.Accept.ParseAdd(MediaType);
        }

        foreach (var (name, value) in link.Headers.Where(h => h.Key.ToUpperInvariant() is not ("HOST" or "TRANSFER-ENCODING")))
            request.Headers.TryAddWithoutValidation(name, value);
        var isOwnServer = access.Address.IsSameServer(new(IsSsh: false, link.Url.IdnHost, link.Url.Port));
        if (isOwnServer && access.Secret is { } secret && !link.IsAuthenticated && !link.Headers.ContainsKey("Authorization"))
            request.Headers.Authorization = CreateBasicHeader(secret.GetSpan());
        return request;
    }

    // Matches the credential helper in GitClient: the first line is either USER:TOKEN or TOKEN.
    private AuthenticationHeaderValue CreateBasicHeader(ReadOnlySpan<byte> secret)
    {
        var line = secret.IndexOf((byte)'\n') is >= 0 and var end ? secret[..end] : secret;
        byte[] login = line.Contains((byte)':') ? [.. line] : [.. Encoding.UTF8.GetBytes(access.TokenUser + ":"), .. line];
        var header = new AuthenticationHeaderValue("Basic", Convert.ToBase64String(login));
        CryptographicOperations.ZeroMemory(login);
        return header;
    }
}
