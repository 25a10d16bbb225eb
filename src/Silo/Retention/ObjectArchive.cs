using System.Net;
using Cavra.Actors.Credentials.Aws;
using Cavra.Actors.Retention;
using Microsoft.Extensions.DependencyInjection;

namespace Cavra.Actors.Silo.Retention;

/// <summary>Archives evidence in an S3-compatible store. The store verifies each upload against the signed content hash.</summary>
internal sealed class ObjectArchive(HttpClient http, ObjectStore store, TimeProvider time) : IEvidenceArchive, IDisposable
{
    private const string NoContent = "e3b0c44298fc1c149afbf4c8996fb92427ae41e4649b934ca495991b7852b855";

    private string Root => $"s3://{store.Bucket}/{store.Prefix}";

    /// <summary>Registers the HTTP client, which is named after this class.</summary>
    public static void AddHttpClient(IServiceCollection services) => services
        .AddHttpClient(nameof(ObjectArchive), client => client.Timeout = TimeSpan.FromMinutes(10))
        // A redirect would send evidence to a server that is not configured.
        .ConfigurePrimaryHttpMessageHandler(() => new SocketsHttpHandler { AllowAutoRedirect = false, UseProxy = false });

    public string Locate(string name) => Root + name;

    public async Task Save(string location, Stream bundle, string sha256, CancellationToken cancellationToken)
    {
        using var content = new StreamContent(bundle);
        using var answer = await Send(HttpMethod.Put, location, sha256, content, cancellationToken);
        if (!answer.IsSuccessStatusCode) throw Refused(answer, "could not store");
    }

    public void Keep(string location)
    {
        // Nothing to do: a store that must not lose evidence uses object locks.
    }

    public async Task<bool> Discard(string location, CancellationToken cancellationToken)
    {
        if (!location.StartsWith(Root, StringComparison.Ordinal)) return false;
        using var answer = await Send(HttpMethod.Delete, location, NoContent, null, cancellationToken);
        // Evidence buckets often forbid deletion. These statuses are permanent, so a retry would not help.
        if (answer.StatusCode is HttpStatusCode.Forbidden or HttpStatusCode.MethodNotAllowed or HttpStatusCode.Conflict) return false;
        return answer.IsSuccessStatusCode || answer.StatusCode == HttpStatusCode.NotFound ? true : throw Refused(answer, "could not delete");
    }

    public async Task<Stream?> Open(string location, CancellationToken cancellationToken)
    {
        if (!location.StartsWith(Root, StringComparison.Ordinal)) return null;
        var answer = await Send(HttpMethod.Get, location, NoContent, null, cancellationToken);
        if (answer.IsSuccessStatusCode) return await answer.Content.ReadAsStreamAsync(cancellationToken);
        using (answer) return answer.StatusCode == HttpStatusCode.NotFound ? null : throw Refused(answer, "could not retrieve");
    }

    public void Dispose() => http.Dispose();

    private async Task<HttpResponseMessage> Send(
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
            ["x-amz-date"] = RequestSignature.FormatTime(now),
        };
        try
        {
            var secret = (await File.ReadAllTextAsync(store.SecretFile, cancellationToken)).Trim();
            var signature = new RequestSignature(store.KeyId, secret, store.Region, "s3");
            request.Headers.TryAddWithoutValidation("Authorization", signature.CreateHeader(method.Method, path, headers, sha256, now));
            foreach (var (name, value) in headers) request.Headers.TryAddWithoutValidation(name, value);
            return await http.SendAsync(request, HttpCompletionOption.ResponseHeadersRead, cancellationToken);
        }
        catch (Exception e) when (e is HttpRequestException or UnauthorizedAccessException
            || (e is TaskCanceledException && !cancellationToken.IsCancellationRequested))
        {
            throw new IOException($"the archive at {store.Endpoint} cannot be reached: {e.Message}", e);
        }
    }

    private IOException Refused(HttpResponseMessage answer, string what) =>
        new($"the archive at {store.Endpoint} {what} the evidence: HTTP {(int)answer.StatusCode}");
}

/// <summary>The archive that is used when none is configured, which means that retention deletes nothing.</summary>
internal sealed class NoArchive : IEvidenceArchive
{
    public string Locate(string name) => name;

    public Task Save(string location, Stream bundle, string sha256, CancellationToken cancellationToken) =>
        throw new IOException("no archive is configured");

    public void Keep(string location)
    {
        // There is no bundle to protect.
    }

    public Task<bool> Discard(string location, CancellationToken cancellationToken) => Task.FromResult(false);

    public Task<Stream?> Open(string location, CancellationToken cancellationToken) => Task.FromResult<Stream?>(null);
}
