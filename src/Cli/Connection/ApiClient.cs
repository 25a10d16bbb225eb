using System.Net;
using System.Net.Http.Headers;
using Cavra.Actors.Cli.Terminal;
using Cavra.Actors.Runbooks.StepConnectors;

namespace Cavra.Actors.Cli.Connection;

/// <summary>
/// A client for the public HTTP API. Error responses are thrown as a <see cref="CliFailureException"/> with a user-facing message.
/// </summary>
internal sealed class ApiClient : IDisposable
{
    // Longer than the slowest response (long polls end after 25 s), but short enough to detect an unresponsive server promptly.
    private static readonly TimeSpan RequestTimeout = TimeSpan.FromSeconds(60);
    private static readonly TimeSpan[] RetryDelays = [TimeSpan.FromSeconds(1), TimeSpan.FromSeconds(2), TimeSpan.FromSeconds(4),
        TimeSpan.FromSeconds(8)];
    private readonly HttpClient _http;
    private readonly Func<TimeSpan, CancellationToken, Task> _delay;
    private readonly Action<string> _reportRetry;

    /// <summary>Creates a client for the given server and token.</summary>
    /// <param name="delay">Waits between retries.</param>
    /// <param name="reportRetry">Prints a message that explains why a request is being retried.</param>
    internal ApiClient(ApiConnectionSettings target, Func<TimeSpan, CancellationToken, Task>? delay = null, Action<string>? reportRetry = null)
    {
        (Target, _delay, _reportRetry) = (target, delay ?? Task.Delay, reportRetry ?? (_ => { }));
        _http = new HttpClient(new BearerTokenHandler(target)) { Timeout = RequestTimeout };
    }

    internal ApiConnectionSettings Target { get; }

    private string UnreachableHint => Target.BaseUrl.IsLoopback ? $"\n  Is `{CliExecutable.Name} up` running?" : "";

    internal Task<JsonElement> GetAsync(string path, CancellationToken cancellationToken) =>
        SendForJsonAsync(HttpMethod.Get, path, null, null, cancellationToken);

    /// <summary>
    /// Sends a POST request with a JSON body. If an idempotency key is given, retries for about 15 seconds while the outcome is unknown.
    /// </summary>
    /// <exception cref="UnknownOutcomeException">The outcome was still unknown after the last attempt.</exception>
    internal async Task<JsonElement> PostAsync(
        string path,
        Action<Utf8JsonWriter> writeProperties,
        string? idempotencyKey,
        CancellationToken cancellationToken
    )
    {
        (string, string)? header = idempotencyKey is null ? null : ("Idempotency-Key", idempotencyKey);
        for (var retries = 0; ; retries++)
        {
            try
            {
                return await SendForJsonAsync(HttpMethod.Post, path, CreateJsonContent(writeProperties), header, cancellationToken);
            }
            catch (UnknownOutcomeException e) when (idempotencyKey is not null && retries < RetryDelays.Length)
            {
                _reportRetry($"the server did not confirm the request; retrying in {RetryDelays[retries].TotalSeconds:0} s (it will not be applied twice): "
                    + $"{e.Message.Split('\n')[0]}");
                await _delay(RetryDelays[retries], cancellationToken);
            }
        }
    }

    /// <summary>Sends an idempotent PUT request with a JSON body.</summary>
    internal Task<JsonElement> PutAsync(string path, Action<Utf8JsonWriter> writeProperties, CancellationToken cancellationToken) =>
        SendForJsonAsync(HttpMethod.Put, path, CreateJsonContent(writeProperties), null, cancellationToken);

    internal Task<JsonElement> DeleteAsync(string path, CancellationToken cancellationToken) =>
        SendForJsonAsync(HttpMethod.Delete, path, null, null, cancellationToken);

    /// <summary>Sends a request with a body of any content type, or no body, and returns the JSON response.</summary>
    internal Task<JsonElement> SendAsync(HttpMethod method, string path, HttpContent? body, CancellationToken cancellationToken) =>
        SendForJsonAsync(method, path, body, null, cancellationToken);

    /// <summary>Replaces a resource only if it still has the given digest, using <c>If-Match</c>.</summary>
    internal Task<JsonElement> PutIfMatchAsync(string path, HttpContent body, string digest, CancellationToken cancellationToken) =>
        SendForJsonAsync(HttpMethod.Put, path, body, ("If-Match", $"\"{digest}\""), cancellationToken);

    /// <summary>Sends a GET request and returns the raw response body.</summary>
    internal async Task<byte[]> GetBytesAsync(string path, CancellationToken cancellationToken)
    {
        var (status, body) = await SendForBytesAsync(HttpMethod.Get, path, null, null, cancellationToken);
        return IsSuccess(status) ? body : throw ApiErrorTranslator.ToException(status, body);
    }

    /// <summary>
    /// Streams a response of any length to the destination. Throws if the connection breaks, so a download is never silently truncated.
    /// </summary>
    /// <param name="reportChunk">Receives the response headers and each chunk that was written.</param>
    internal async Task DownloadAsync(
        string path, Func<Stream> openDestination, Action<HttpResponseHeaders, ReadOnlyMemory<byte>> reportChunk, CancellationToken cancellationToken)
    {
        try
        {
            using var request = new HttpRequestMessage(HttpMethod.Get, BuildUrl(path));
            using var response = await _http.SendAsync(request, HttpCompletionOption.ResponseHeadersRead, cancellationToken);
            if (!IsSuccess(response.StatusCode))
                throw ApiErrorTranslator.ToException(
                    response.StatusCode, await response.Content.ReadAsByteArrayAsync(cancellationToken));
            await using var file = openDestination();
            await using var body = await response.Content.ReadAsStreamAsync(cancellationToken);
            var buffer = new byte[64 << 10];
            while (await ReadChunkAsync(body, buffer, cancellationToken) is { IsEmpty: false } chunk)
            {
                await file.WriteAsync(chunk, cancellationToken);
                reportChunk(response.Headers, chunk);
            }
        }
        catch (HttpRequestException e)
        {
            throw new CliFailureException(
                $"the connection to the server at {Target.BaseUrl} failed: {TlsErrorFormatter.Format(e) ?? e.Message + UnreachableHint}");
        }
        catch (OperationCanceledException) when (!cancellationToken.IsCancellationRequested)
        {
            throw new CliFailureException($"{Target.BaseUrl} did not respond within {RequestTimeout.TotalSeconds:0} s.");
        }
    }

    /// <summary>Downloads the remaining bytes of a file of known size. Resumes with a range request if the connection breaks.</summary>
    internal async Task ResumeDownloadAsync(string path, FileStream destination, long size, CancellationToken cancellationToken)
    {
        for (var retries = 0; destination.Length < size;)
        {
            var offset = destination.Length;
            try
            {
                using var request = new HttpRequestMessage(HttpMethod.Get, BuildUrl(path));
                if (offset > 0) request.Headers.Range = new RangeHeaderValue(offset, null);
                using var response = await _http.SendAsync(request, HttpCompletionOption.ResponseHeadersRead, cancellationToken);
                if (!IsSuccess(response.StatusCode))
                    throw ApiErrorTranslator.ToException(
                    response.StatusCode, await response.Content.ReadAsByteArrayAsync(cancellationToken));
                if (response.StatusCode != HttpStatusCode.PartialContent) destination.SetLength(0);
                await response.Content.CopyToAsync(destination, cancellationToken);
            }
            catch (Exception e)
                when (e is HttpRequestException or HttpIOException || (e is OperationCanceledException && !cancellationToken.IsCancellationRequested))
            {
                retries = destination.Length > offset ? 0 : retries;
                if (retries == RetryDelays.Length)
                    throw new CliFailureException(
                        $"the connection to the server at {Target.BaseUrl} failed: {e.Message} The partial download was kept. Run the same command again "
                            + "to resume it.");
                _reportRetry($"connection lost, resuming in {RetryDelays[retries].TotalSeconds:0} s");
                await _delay(RetryDelays[retries++], cancellationToken);
            }
        }
    }

    public void Dispose() => _http.Dispose();

    /// <summary>
    /// Builds the request URL. Rejects <c>.</c> and <c>..</c> segments, which URL normalization would resolve so that the request reads or
    /// deletes a different resource.
    /// </summary>
    private string BuildUrl(string path)
    {
        var url = Target.BaseUrl.AbsoluteUri.TrimEnd('/') + path;
        return UrlDotSegmentDetector.FindDotSegment(url) is { } dots
            ? throw new CliFailureException($"{dots} is not a valid name.", ExitCodes.Usage)
            : url;
    }

    private async Task<ReadOnlyMemory<byte>> ReadChunkAsync(Stream body, byte[] buffer, CancellationToken cancellationToken)
    {
        try
        {
            return buffer.AsMemory(0, await body.ReadAsync(buffer, cancellationToken));
        }
        catch (IOException e)
        {
            throw new CliFailureException(
                $"the connection to the server at {Target.BaseUrl} failed during the download, so nothing was saved. Run the command again.\n  {e.Message}");
        }
    }

    private static bool IsSuccess(HttpStatusCode status) => (int)status is >= 200 and < 300;

    private static ByteArrayContent CreateJsonContent(Action<Utf8JsonWriter> writeProperties)
    {
        using var buffer = new MemoryStream();
        using (var json = new Utf8JsonWriter(buffer))
        {
            json.WriteStartObject();
            writeProperties(json);
            json.WriteEndObject();
        }
        return new ByteArrayContent(buffer.ToArray()) { Headers = { ContentType = new MediaTypeHeaderValue("application/json") } };
    }

    private async Task<JsonElement> SendForJsonAsync(
        HttpMethod method,
        string path,
        HttpContent? body,
        (string Name, string Value)? header,
        CancellationToken cancellationToken
    )
    {
        var (status, responseBody) = await SendForBytesAsync(method, path, body, header, cancellationToken);
        if (!IsSuccess(status)) throw ApiErrorTranslator.ToException(status, responseBody);
        try
        {
            using var document = JsonDocument.Parse(responseBody.Length > 0 ? responseBody : "{}"u8.ToArray());
            return document.RootElement.Clone();
        }
        catch (JsonException)
        {
            throw new CliFailureException(
                $"{Target.BaseUrl} returned a response for {path} that is not JSON: {GetBodyPreview(responseBody)}. Check that the URL points to a Cavra server.");
        }
    }

    private async Task<(HttpStatusCode Status, byte[] Body)> SendForBytesAsync(
        HttpMethod method,
        string path,
        HttpContent? body,
        (string Name, string Value)? header,
        CancellationToken cancellationToken
    )
    {
        using var request = new HttpRequestMessage(method, BuildUrl(path)) { Content = body };
        if (header is var (name, value) && !request.Headers.TryAddWithoutValidation(name, value))
            throw new CliFailureException(
                $"the {name.Replace('-', ' ').ToLowerInvariant()} contains characters that are not allowed in an HTTP header.", ExitCodes.Usage);
        try
        {
            using var response = await _http.SendAsync(request, cancellationToken);
            return (response.StatusCode, await response.Content.ReadAsByteArrayAsync(cancellationToken));
        }
        catch (HttpRequestException e) when (e.HttpRequestError is HttpRequestError.ResponseEnded or HttpRequestError.Unknown)
        {
            throw new UnknownOutcomeException($"lost the connection to the server at {Target.BaseUrl}: {e.Message}");
        }
        catch (HttpRequestException e)
        {
            throw new ApiUnreachableException($"cannot reach the server at {Target.BaseUrl}: {TlsErrorFormatter.Format(e) ?? e.Message + UnreachableHint}");
        }
        catch (OperationCanceledException) when (!cancellationToken.IsCancellationRequested)
        {
            throw new UnknownOutcomeException($"{Target.BaseUrl} did not respond within {RequestTimeout.TotalSeconds:0} s.");
        }
    }

    private static string GetBodyPreview(byte[] body) => Encoding.UTF8.GetString(body.AsSpan(0, Math.Min(80, body.Length)));
}
