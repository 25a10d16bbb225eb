using System.IO.Compression;
using System.Net;
using System.Net.Http.Json;
using System.Net.WebSockets;
using System.Text.Json.Nodes;
using Cavra.Actors.Testing;

namespace Cavra.Actors.SystemTests.Privacy;

/// <summary>Reads every GET route of the OpenAPI document, and each run's WebSocket, as one user.</summary>
/// <param name="ids">The values of <c>{id}</c> for each collection, such as <c>executions</c>.</param>
internal sealed class RouteSweeper(RunningInstallation installation, ILookup<string, string> ids, string artifactDigest)
{
    private const string Query = "?since=2020-01-01T00:00:00Z";

    /// <summary>Returns each response under its route.</summary>
    internal async Task<List<(string Route, string Text)>> ReadAllAsync(string user)
    {
        using var http = installation.CreateClient(user);
        var document = await http.GetFromJsonAsync<JsonNode>("/openapi/v1.json");
        var responses = new List<(string, string)>();

        // The stream of change notifications never ends, and carries only IDs.
        foreach (var (route, _) in document!["paths"]!.AsObject().Where(path => path.Value!["get"] is not null && path.Key != "/api/v1/events"))
        {
            foreach (var path in ListPaths(route))
            {
                using var response = await http.GetAsync(path);
                response.StatusCode.ShouldNotBeOneOf([HttpStatusCode.InternalServerError, HttpStatusCode.TooManyRequests], path);
                responses.Add((route, ReadText(await response.Content.ReadAsByteArrayAsync())));
            }
        }

        foreach (var run in ids["executions"])
            responses.Add(("/ws/executions/{id}", await ReadSocketAsync(http, run)));
        return responses;
    }

    private static string ReadText(byte[] bytes)
    {
        if (!bytes.AsSpan().StartsWith("PK"u8)) return Encoding.UTF8.GetString(bytes);
        using var archive = new ZipArchive(new MemoryStream(bytes));
        return string.Concat(archive.Entries.Select(entry =>
        {
            using var source = entry.Open();
            using var content = new MemoryStream();
            source.CopyTo(content);
            return ReadText(content.ToArray());
        }));
    }

    /// <summary>The run must have ended, so that the server closes the socket.</summary>
    private static async Task<string> ReadSocketAsync(HttpClient http, string run)
    {
        using var timeout = new CancellationTokenSource(TimeSpan.FromMinutes(1));
        using var socket = new ClientWebSocket();
        socket.Options.SetRequestHeader("Authorization", $"{http.DefaultRequestHeaders.Authorization}");
        await socket.ConnectAsync(new Uri($"ws://{http.BaseAddress!.Authority}/ws/executions/{run}"), timeout.Token);
        var text = new StringBuilder();
        var buffer = new byte[1 << 16];
        while (await socket.ReceiveAsync(buffer, timeout.Token) is { MessageType: WebSocketMessageType.Text } received)
            text.Append(Encoding.UTF8.GetString(buffer, 0, received.Count));
        return text.ToString();
    }

    private IEnumerable<string> ListPaths(string route)
    {
        if (route == "/api/v1/approvals") return [route, route + "?state=all"];
        if (route.StartsWith("/api/v1/evidence", StringComparison.Ordinal)) return [route + Query];
        if (route.Split("/{id}") is not [var collection, _]) return [route];
        string[] steps = route.Contains("{step}", StringComparison.Ordinal) ? ["1", "2"] : [""];
        return from id in ids[collection.Split('/')[^1]]
               from step in steps
               select new StringBuilder(route).Replace("{id}", id).Replace("{step}", step).Replace("{sha256}", artifactDigest).ToString();
    }
}
