using System.Net;
using Cavra.Actors.Credentials.Aws;
using Cavra.Actors.Retention;
using Microsoft.Extensions.DependencyInjection;

namespace Cavra.Actors.Silo.Retention;

/// <summary>Archives evidence in an S3-compatible store. The store verifies each upload against the signed content hash.</summary>
internal sealed class S3EvidenceArchive(HttpClient http, S3StoreSettings store, TimeProvider time) : IEvidenceArchive, IDisposable
{
    private const string EmptyBodySha256 = "e3b0c44298fc1c149afbf4c8996fb92427ae41e4649b934ca495991b7852b855";

    private string RootUrl => $"s3://{store.Bucket}/{store.Prefix}";

    /// <summary>Registers the HTTP client, which is named after this class.</summary>
    public static void AddHttpClient(IServiceCollection services) => services
        .AddHttpClient(nameof(S3EvidenceArchive), client => client.Timeout = TimeSpan.FromMinutes(10))
        // A redirect would send evidence to a server that is not configured.
        .ConfigurePrimaryHttpMessageHandler(() => new SocketsHttpHandler { AllowAutoRedirect = false, UseProxy = false });

    public string GetBundleLocation(string name) => RootUrl + name;

    public async Task SaveBundleAsync(string location, Stream bundle, string sha256, CancellationToken cancellationToken)
    {
        using var content = new StreamContent(bundle);
        using var response = await SendSignedRequestAsync(HttpMethod.Put, location, sha256, content, cancellationToken);
        if (!response.IsSuccessStatusCode) throw CreateHttpException(response, "could not store");
    }

    public void MarkAsRetained(string location)
    {
        // Nothing to do: a store that must not lose evidence uses object locks.
    }

    public async Task<bool> TryDeleteBundleAsync(string location, CancellationToken cancellationToken)
    {
        if (!location.StartsWith(RootUrl, StringComparison.Ordinal)) return false;
        using var response = await SendSignedRequestAsync(HttpMethod.Delete, location, EmptyBodySha256, null, cancellationToken);
        // Evidence buckets often forbid deletion. These statuses are permanent, so a retry would not help.
        if (response.StatusCode is HttpStatusCode.Forbidden or HttpStatusCode.MethodNotAllowed or HttpStatusCode.Conflict) return false;
        return response.IsSuccessStatusCode || response.StatusCode == HttpStatusCode.NotFound
            ? true
            : throw CreateHttpException(response, "could not delete");
    }

    public async Task<Stream?> OpenBundleAsync(string location, CancellationToken cancellationToken)
    {
        if (!location.StartsWith(RootUrl, StringComparison.Ordinal)) return null;
        var response = await SendSignedRequestAsync(HttpMethod.Get, location, EmptyBodySha256, null, cancellationToken);
        if (response.IsSuccessStatusCode) return await response.Content.ReadAsStreamAsync(cancellationToken);
        using (response) return response.StatusCode == HttpStatusCode.NotFound ? null : throw CreateHttpException(response, "could not retrieve");
    }

    public void Dispose() => http.Dispose();

    private async Task<HttpResponseMessage> SendSignedRequestAsync(
        HttpMethod method, string location, string sha256, HttpContent? content, CancellationToken cancellationToken)
    {
        var key = location[$"s3://{store.Bucket}/".Length..];
        var path = $"/{store.Bucket}/{string.Join('/', key.Split('/').Select(Uri.EscapeDataString))}";
        var now = time.GetUtcNow();
        using var request = new HttpRequestMessage(method, new Uri(store.Endpoint, path)) { Content = content };
        var headers = new SortedDictionary<string, string>(StringComparer.Ordinal)
        {
            ["host"] = store.Endpoint.Authority,
            ["x-amz-content-sha256"] = sha256,
            ["x-amz-date"] = AwsRequestSigner.FormatTime(now),
        };
        try
        {
            var secret = (await File.ReadAllTextAsync(store.SecretFile, cancellationToken)).Trim();
            var signature = new AwsRequestSigner(store.KeyId, secret, store.Region, "s3");
            request.Headers.TryAddWithoutValidation("Authorization", signature.CreateAuthorizationHeader(method.Method, path, headers, sha256, now));
            foreach (var (name, value) in headers) request.Headers.TryAddWithoutValidation(name, value);
            return await http.SendAsync(request, HttpCompletionOption.ResponseHeadersRead, cancellationToken);
        }
        catch (Exception e) when (e is HttpRequestException or UnauthorizedAccessException
            || (e is TaskCanceledException && !cancellationToken.IsCancellationRequested))
        {
            throw new IOException($"the archive at {store.Endpoint} cannot be reached: {e.Message}", e);
        }
    }

    private IOException CreateHttpException(HttpResponseMessage response, string failedAction) =>
        new($"the archive at {store.Endpoint} {failedAction} the evidence: HTTP {(int)response.StatusCode}");
}

/// <summary>The archive that is used when none is configured, which means that retention deletes nothing.</summary>
internal sealed class NullEvidenceArchive : IEvidenceArchive
{
    public string GetBundleLocation(string name) => name;

    public Task SaveBundleAsync(string location, Stream bundle, string sha256, CancellationToken cancellationToken) =>
        throw new IOException("no archive is configured");

    public void MarkAsRetained(string location)
    {
        // There is no bundle to protect.
    }

    public Task<bool> TryDeleteBundleAsync(string location, CancellationToken cancellationToken) => Task.FromResult(false);

    public Task<Stream?> OpenBundleAsync(string location, CancellationToken cancellationToken) => Task.FromResult<Stream?>(null);
}
