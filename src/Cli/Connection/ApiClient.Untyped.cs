using System.Net.Http.Headers;
using Cavra.Actors.Client;

namespace Cavra.Actors.Cli.Connection;

// Requests by path, for the commands that do not use the typed client yet.
internal sealed partial class ApiClient
{
    internal Task<JsonElement> GetAsync(string path, CancellationToken cancellationToken) => SendAsync(HttpMethod.Get, path, null, cancellationToken);

    internal Task<JsonElement> PostAsync(
        string path, Action<Utf8JsonWriter> writeProperties, string? idempotencyKey, CancellationToken cancellationToken) =>
        SendForJsonAsync(
            new(HttpMethod.Post, path) { Body = CreateJsonContent(writeProperties), IdempotencyKey = idempotencyKey }, cancellationToken);

    internal Task<JsonElement> PutAsync(string path, Action<Utf8JsonWriter> writeProperties, CancellationToken cancellationToken) =>
        SendAsync(HttpMethod.Put, path, CreateJsonContent(writeProperties), cancellationToken);

    internal Task<JsonElement> DeleteAsync(string path, CancellationToken cancellationToken) =>
        SendAsync(HttpMethod.Delete, path, null, cancellationToken);

    internal Task<JsonElement> SendAsync(HttpMethod method, string path, HttpContent? body, CancellationToken cancellationToken) =>
        SendForJsonAsync(new(method, path) { Body = body }, cancellationToken);

    internal Task<JsonElement> PutIfMatchAsync(string path, HttpContent body, string digest, CancellationToken cancellationToken) =>
        SendForJsonAsync(new(HttpMethod.Put, path) { Body = body, IfMatch = digest }, cancellationToken);

    internal Task<byte[]> GetBytesAsync(string path, CancellationToken cancellationToken) =>
        SendForBytesAsync(new(HttpMethod.Get, path), cancellationToken);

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

    private async Task<JsonElement> SendForJsonAsync(ApiCall call, CancellationToken cancellationToken) =>
        (await SendAsync<ApiValue>(call, cancellationToken)).Json;
}
