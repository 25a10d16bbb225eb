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
    private static readonly TimeSpan Timeout = TimeSpan.FromSeconds(60);
    private static readonly TimeSpan[] Pauses = [TimeSpan.FromSeconds(1), TimeSpan.FromSeconds(2), TimeSpan.FromSeconds(4), TimeSpan.FromSeconds(8)];
    private readonly HttpClient _http;
    private readonly Func<TimeSpan, CancellationToken, Task> _delay;
    private readonly Action<string> _remark;

    /// <summary>Creates a client for the given server and token.</summary>
    /// <param name="delay">Waits between retries.</param>
    /// <param name="remark">Prints a message that explains why a request is being retried.</param>
    internal ApiClient(ApiTarget target, Func<TimeSpan, CancellationToken, Task>? delay = null, Action<string>? remark = null)
    {
        (Target, _delay, _remark) = (target, delay ?? Task.Delay, remark ?? (_ => { }));
        _http = new HttpClient(new SocketsHttpHandler { ConnectTimeout = TimeSpan.FromSeconds(10), AllowAutoRedirect = false }) { Timeout = Timeout };
        _http.DefaultRequestHeaders.Authorization = new AuthenticationHeaderValue("Bearer", target.Token);
    }

    internal ApiTarget Target { get; }

    internal Task<JsonElement> GetAsync(string path, CancellationToken cancellationToken) =>
        JsonAsync(HttpMethod.Get, path, null, null, cancellationToken);

    /// <summary>
    /// Sends a POST request with a JSON body. If an idempotency key is given, retries for about 15 seconds while the outcome is unknown.
    /// </summary>
    /// <exception cref="NoVerdictException">The outcome was still unknown after the last attempt.</exception>
    internal async Task<JsonElement> PostAsync(
        string path,
        Action<Utf8JsonWriter> members,
        string? idempotencyKey,
        CancellationToken cancellationToken
    )
    {
        (string, string)? key = idempotencyKey is null ? null : ("Idempotency-Key", idempotencyKey);
        for (var tries = 0; ; tries++)
        {
            try
            {
                return await JsonAsync(HttpMethod.Post, path, JsonBody(members), key, cancellationToken);
            }
            catch (NoVerdictException e) when (idempotencyKey is not null && tries < Pauses.Length)
            {
                _remark($"request not confirmed, retrying in {Pauses[tries].TotalSeconds:0} s (it will not be applied twice): "
                    + $"{e.Message.Split('\n')[0]}");
                await _delay(Pauses[tries], cancellationToken);
            }
        }
    }

    /// <summary>Sends an idempotent PUT request with a JSON body.</summary>
    internal Task<JsonElement> PutAsync(string path, Action<Utf8JsonWriter> members, CancellationToken cancellationToken) =>
        JsonAsync(HttpMethod.Put, path, JsonBody(members), null, cancellationToken);

    internal Task<JsonElement> DeleteAsync(string path, CancellationToken cancellationToken) =>
        JsonAsync(HttpMethod.Delete, path, null, null, cancellationToken);

    /// <summary>Sends a request with a body of any content type, or no body, and returns the JSON response.</summary>
    internal Task<JsonElement> SendAsync(HttpMethod method, string path, HttpContent? body, CancellationToken cancellationToken) =>
        JsonAsync(method, path, body, null, cancellationToken);

    /// <summary>Replaces a resource only if it still has the given digest, using <c>If-Match</c>.</summary>
    internal Task<JsonElement> ReplaceAsync(string path, HttpContent body, string digest, CancellationToken cancellationToken) =>
        JsonAsync(HttpMethod.Put, path, body, ("If-Match", $"\"{digest}\""), cancellationToken);

    /// <summary>Sends a GET request and returns the raw response body.</summary>
    internal async Task<byte[]> BytesAsync(string path, CancellationToken cancellationToken)
    {
        var (status, body) = await SendAsync(HttpMethod.Get, path, null, null, cancellationToken);
        return IsSuccess(status) ? body : throw Problem.From(status, body);
    }

    /// <summary>
    /// Streams a response of any length to the destination. Throws if the connection breaks, so a download is never silently truncated.
    /// </summary>
    internal async Task CopyAsync(string path, Func<Stream> to, CancellationToken cancellationToken)
    {
        try
        {
            using var request = new HttpRequestMessage(HttpMethod.Get, Address(path));
            using var response = await _http.SendAsync(request, HttpCompletionOption.ResponseHeadersRead, cancellationToken);
            if (!IsSuccess(response.StatusCode))
                throw Problem.From(response.StatusCode, await response.Content.ReadAsByteArrayAsync(cancellationToken));
            await using var file = to();
            await response.Content.CopyToAsync(file, cancellationToken);
        }
        catch (Exception e) when (e is HttpRequestException or HttpIOException)
        {
            throw new CliFailureException($"the connection to the server at {Target.Api} failed: {e.Message} Is `{ThisCommand.Name} up` running?");
        }
        catch (OperationCanceledException) when (!cancellationToken.IsCancellationRequested)
        {
            throw new CliFailureException($"{Target.Api} did not respond within {Timeout.TotalSeconds:0} s.");
        }
    }

    /// <summary>Downloads the remaining bytes of a file of known size. Resumes with a range request if the connection breaks.</summary>
    internal async Task AppendAsync(string path, FileStream to, long size, CancellationToken cancellationToken)
    {
        for (var tries = 0; to.Length < size;)
        {
            var before = to.Length;
            try
            {
                using var request = new HttpRequestMessage(HttpMethod.Get, Address(path));
                if (before > 0) request.Headers.Range = new RangeHeaderValue(before, null);
                using var response = await _http.SendAsync(request, HttpCompletionOption.ResponseHeadersRead, cancellationToken);
                if (!IsSuccess(response.StatusCode))
                    throw Problem.From(response.StatusCode, await response.Content.ReadAsByteArrayAsync(cancellationToken));
                if (response.StatusCode != HttpStatusCode.PartialContent) to.SetLength(0);
                await response.Content.CopyToAsync(to, cancellationToken);
            }
            catch (Exception e)
                when (e is HttpRequestException or HttpIOException || (e is OperationCanceledException && !cancellationToken.IsCancellationRequested))
            {
                tries = to.Length > before ? 0 : tries;
                if (tries == Pauses.Length)
                    throw new CliFailureException(
                        $"the connection to the server at {Target.Api} failed: {e.Message} The partial download was kept. Run the same command again "
                            + "to resume it.");
                _remark($"connection lost, resuming in {Pauses[tries].TotalSeconds:0} s");
                await _delay(Pauses[tries++], cancellationToken);
            }
        }
    }

    public void Dispose() => _http.Dispose();

    /// <summary>
    /// Builds the request URL. Rejects <c>.</c> and <c>..</c> segments, which URL normalization would resolve so that the request reads or
    /// deletes a different resource.
    /// </summary>
    private string Address(string path)
    {
        var address = Target.Api.AbsoluteUri.TrimEnd('/') + path;
        return PathSegments.Dots(address) is { } dots ? throw new CliFailureException($"{dots} is not a valid name.", ExitCodes.Usage) : address;
    }

    private static bool IsSuccess(HttpStatusCode status) => (int)status is >= 200 and < 300;

    private static ByteArrayContent JsonBody(Action<Utf8JsonWriter> members)
    {
        using var buffer = new MemoryStream();
        using (var json = new Utf8JsonWriter(buffer))
        {
            json.WriteStartObject();
            members(json);
            json.WriteEndObject();
        }
        return new ByteArrayContent(buffer.ToArray()) { Headers = { ContentType = new MediaTypeHeaderValue("application/json") } };
    }

    private async Task<JsonElement> JsonAsync(
        HttpMethod method,
        string path,
        HttpContent? body,
        (string Name, string Value)? header,
        CancellationToken cancellationToken
    )
    {
        var (status, answer) = await SendAsync(method, path, body, header, cancellationToken);
        if (!IsSuccess(status)) throw Problem.From(status, answer);
        try
        {
            using var document = JsonDocument.Parse(answer.Length > 0 ? answer : "{}"u8.ToArray());
            return document.RootElement.Clone();
        }
        catch (JsonException)
        {
            throw new CliFailureException(
                $"{Target.Api} returned a response for {path} that is not JSON: {Start(answer)}. Check that the URL points to a Cavra server.");
        }
    }

    private async Task<(HttpStatusCode Status, byte[] Body)> SendAsync(
        HttpMethod method,
        string path,
        HttpContent? body,
        (string Name, string Value)? header,
        CancellationToken cancellationToken
    )
    {
        using var request = new HttpRequestMessage(method, Address(path)) { Content = body };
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
            throw new NoVerdictException($"lost the connection to the server at {Target.Api}: {e.Message}");
        }
        catch (HttpRequestException e)
        {
            throw new NoApiException($"cannot reach the server at {Target.Api}: {e.Message} Is `{ThisCommand.Name} up` running?");
        }
        catch (OperationCanceledException) when (!cancellationToken.IsCancellationRequested)
        {
            throw new NoVerdictException($"{Target.Api} did not respond within {Timeout.TotalSeconds:0} s.");
        }
    }

    private static string Start(byte[] answer) => Encoding.UTF8.GetString(answer.AsSpan(0, Math.Min(80, answer.Length)));
}
