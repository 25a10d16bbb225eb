using System.Buffers.Text;
using System.Net;

namespace Cavra.Actors.ApiHost.Tests.Releases.Replay;

/// <summary>Appends the requests of the tests to the file in <c>CAVRA_RECORD_REQUESTS</c>, for <see cref="ApiReplayTests"/>.</summary>
internal sealed class RequestRecorder(HttpMessageHandler inner, string file) : DelegatingHandler(inner)
{
    private static readonly Lock FileLock = new();
    private static readonly string[] RecordedHeaders = ["Idempotency-Key", "If-Match", "Range"];

    /// <summary>Returns the handler unchanged unless requests are being recorded.</summary>
    public static HttpMessageHandler Wrap(HttpMessageHandler handler) =>
        Environment.GetEnvironmentVariable("CAVRA_RECORD_REQUESTS") is { } file ? new RequestRecorder(handler, file) : handler;

    protected override async Task<HttpResponseMessage> SendAsync(HttpRequestMessage request, CancellationToken cancellationToken)
    {
        // Other content is streamed, and reading it would change the test.
        if (request.Content is not (null or ByteArrayContent or System.Net.Http.Json.JsonContent))
            return await base.SendAsync(request, cancellationToken);

        var body = request.Content is null ? null : await request.Content.ReadAsByteArrayAsync(cancellationToken);
        var response = await base.SendAsync(request, cancellationToken);
        // Only an accepted development token can be issued again by another server.
        if (response.StatusCode == HttpStatusCode.Unauthorized || ReadCaller(request) is not { } caller)
            return response;

        var recorded = new ReplayRequest(request.Method.Method.ToUpperInvariant(), request.RequestUri!.PathAndQuery)
        {
            Caller = caller,
            Headers = RecordedHeaders.Where(request.Headers.NonValidated.Contains)
                .ToDictionary(name => name, name => request.Headers.NonValidated[name].ToString()),
            ContentType = request.Content?.Headers.ContentType?.ToString(),
            Body = body,
            CreatedRun = await ReplayServer.ReadCreatedRunAsync(response),
        };
        lock (FileLock) File.AppendAllLines(file, [JsonSerializer.Serialize(recorded)]);
        return response;
    }

    private static ReplayCaller? ReadCaller(HttpRequestMessage request)
    {
        if (request.Headers.Authorization?.Parameter?.Split('.') is not [_, var payload, _])
            return null;
        try
        {
            var caller = JsonSerializer.Deserialize<ReplayCaller>(Base64Url.DecodeFromChars(payload), JsonSerializerOptions.Web);
            if (caller is not { Sub: not null, Tenant: not null, Roles.IsDefault: false })
                return null;

            // The tests have several servers, whose tenants can have the same name.
            return caller with { Tenant = $"{caller.Tenant}-{request.RequestUri!.Port}" };
        }
        catch (Exception e) when (e is JsonException or FormatException)
        {
            return null;
        }
    }
}
