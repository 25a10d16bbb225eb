using System.Net.Http.Json;
using System.Text.Json.Nodes;
using Cavra.Actors.Bench.Features.Lab;

namespace Cavra.Actors.Bench.Features.Clients;

/// <summary>Calls the HTTP API or MCP over an open connection.</summary>
/// <param name="call">Does the job, and returns its output.</param>
internal sealed class ApiClient(FeatureWorkspace workspace, Func<ApiClient, CancellationToken, Task<string>> call) : IFeatureClient
{
    private const int MaxQuotedLength = 1000;

    // The CLI's user must not join the tickets of these calls, or its commands would use them.
    private readonly HttpClient _http = workspace.Lab.Installation.CreateClient("operator2");

    public async Task CallAsync(CancellationToken cancellationToken) => workspace.WriteOutput(await call(this, cancellationToken));

    public ValueTask DisposeAsync()
    {
        _http.Dispose();
        return ValueTask.CompletedTask;
    }

    /// <summary>Sends a POST request, or a GET request if there is no body, and returns the response.</summary>
    internal static async Task<string> SendAsync(HttpClient http, string path, JsonObject? body, CancellationToken cancellationToken)
    {
        using var request = new HttpRequestMessage(body is null ? HttpMethod.Get : HttpMethod.Post, new Uri(path, UriKind.Relative));
        request.Content = body is null ? null : JsonContent.Create(body);
        request.Headers.Add("Accept", "application/json, text/event-stream");
        using var response = await http.SendAsync(request, cancellationToken);
        var text = await response.Content.ReadAsStringAsync(cancellationToken);
        return response.IsSuccessStatusCode ? text : throw new InvalidOperationException($"{path}: {(int)response.StatusCode} {Shorten(text)}");
    }

    internal Task<string> RequestAsync(string path, JsonObject? body, CancellationToken cancellationToken) =>
        SendAsync(_http, path, body, cancellationToken);

    /// <summary>Starts a run, and returns its output or rows once it has completed.</summary>
    internal async Task<string> RunAsync(string path, JsonObject body, CancellationToken cancellationToken)
    {
        var run = JsonNode.Parse(await RequestAsync(path, body, cancellationToken))!;
        var runPath = $"/api/v1/executions/{run["session_id"]}";
        var output = await FollowAsync(runPath, cancellationToken);
        return body.ContainsKey("database") ? await ReadRowsAsync($"{runPath}/steps/{run["steps"]!.AsArray().Count}", cancellationToken) : output;
    }

    /// <summary>Calls an MCP tool, and returns its whole result.</summary>
    internal async Task<string> CallToolAsync(string tool, JsonObject arguments, CancellationToken cancellationToken) =>
        (await RequestToolAsync(tool, arguments, cancellationToken)).ToJsonString();

    internal async Task<string> RunWithToolsAsync(JsonObject arguments, CancellationToken cancellationToken)
    {
        var started = await RequestToolAsync("start_run", arguments, cancellationToken);
        var wait = new JsonObject { ["run"] = (long)started["structuredContent"]!["run"]!, ["wait_seconds"] = 50 };
        return await CallToolAsync("get_run", wait, cancellationToken);
    }

    private static string Shorten(string text) => text[..Math.Min(text.Length, MaxQuotedLength)];

    private async Task<JsonNode> RequestToolAsync(string tool, JsonObject arguments, CancellationToken cancellationToken)
    {
        var request = new JsonObject
        {
            ["jsonrpc"] = "2.0",
            ["id"] = 1,
            ["method"] = "tools/call",
            ["params"] = new JsonObject { ["name"] = tool, ["arguments"] = arguments },
        };
        var text = await RequestAsync("/mcp", request, cancellationToken);
        // The response is JSON, or one server-sent event that contains it.
        var result = JsonNode.Parse(text[text.IndexOf('{', StringComparison.Ordinal)..])!["result"];
        return result is null || (bool?)result["isError"] == true ? throw new InvalidOperationException($"{tool}: {Shorten(text)}") : result;
    }

    private async Task<string> FollowAsync(string runPath, CancellationToken cancellationToken)
    {
        var output = new StringBuilder();
        for (var since = 0L; ;)
        {
            var page = JsonNode.Parse(await RequestAsync($"{runPath}/events?since={since}&limit=1000&wait=25", null, cancellationToken))!;
            foreach (var item in page["events"]!.AsArray())
            {
                output.Append((string?)item!["payload"]?["data"]);
                var name = (string?)item["event"];
                if (name is "session.completed")
                    return output.ToString();
                if (name is "session.failed" or "session.paused" or "session.cancelled")
                    throw new InvalidOperationException($"{name}: {Shorten(item["payload"]!.ToJsonString())}");
            }

            since = (long)page["next"]!;
        }
    }

    private async Task<string> ReadRowsAsync(string stepPath, CancellationToken cancellationToken)
    {
        var rows = new StringBuilder();
        for (var query = ""; ;)
        {
            var text = await RequestAsync($"{stepPath}/result{query}", null, cancellationToken);
            rows.AppendLine(text);
            var page = JsonNode.Parse(text)!;
            if ((bool?)page["has_more"] != true)
                return rows.ToString();
            query = $"?page={(int)page["page"]! + 1}";
        }
    }
}
