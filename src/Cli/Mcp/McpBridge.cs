using System.Net;
using System.Net.Http.Headers;
using System.Net.ServerSentEvents;
using System.Text.Json.Nodes;
using Cavra.Actors.Cli.Connection;

namespace Cavra.Actors.Cli.Mcp;

/// <summary>
/// Forwards an AI client's newline-delimited messages to the API's <c>/mcp</c> endpoint and writes the responses back. All tools are
/// implemented on the server, so the bridge does not change when tools do.
/// </summary>
internal sealed class McpBridge : IDisposable
{
    private const int MostAtOnce = 16;
    private const int LongestMessage = 1 << 20;
    private const int InternalError = -32603;
    private const int ParseError = -32700;
    private readonly CliContext _context;
    private readonly Uri _address;
    private readonly HttpClient _http;
    private readonly SemaphoreSlim _output = new(1);
    private readonly SemaphoreSlim _room = new(MostAtOnce);
    private string? _version;

    internal McpBridge(ApiTarget target, CliContext context)
    {
        (_context, _address) = (context, new Uri(target.Api.AbsoluteUri.TrimEnd('/') + "/mcp"));
        // This timeout applies only until the response starts. Long-running tools send a progress message within seconds.
        _http = new HttpClient(new SocketsHttpHandler { ConnectTimeout = TimeSpan.FromSeconds(10), AllowAutoRedirect = false })
        {
            Timeout = TimeSpan.FromMinutes(2),
        };
        _http.DefaultRequestHeaders.Authorization = new AuthenticationHeaderValue("Bearer", target.Token);
        _http.DefaultRequestHeaders.Accept.ParseAdd("application/json, text/event-stream");
    }

    public void Dispose()
    {
        _http.Dispose();
        _output.Dispose();
        _room.Dispose();
    }

    /// <summary>Forwards messages until the client closes standard input, then waits for in-flight requests to finish.</summary>
    internal async Task Run(CancellationToken cancellationToken)
    {
        while (await _context.In.ReadLineAsync(cancellationToken) is { } line)
        {
            if (line.Length == 0) continue;
            await _room.WaitAsync(cancellationToken);
            var carried = CarryOne(line, cancellationToken);
            // Wait for the first exchange, which negotiates the protocol version that all later requests must send.
            if (_version is null) await carried;
        }

        for (var n = 0; n < MostAtOnce; n++) await _room.WaitAsync(cancellationToken);
    }

    private async Task CarryOne(string line, CancellationToken cancellationToken)
    {
        try
        {
            await Carry(line, cancellationToken);
        }
        finally
        {
            _room.Release();
        }
    }

    private async Task Carry(string line, CancellationToken cancellationToken)
    {
        JsonNode? id = null;
        try
        {
            if (line.Length > LongestMessage) throw new JsonException($"a message must not exceed {LongestMessage} characters");
            var message = JsonNode.Parse(line) as JsonObject ?? throw new JsonException("a message must be a JSON object");
            id = message["id"];
            await Send(line, id, cancellationToken);
        }
        catch (JsonException e)
        {
            await Refuse(id, ParseError, e.Message, cancellationToken);
        }
        catch (Exception e)
            when (e is HttpRequestException or IOException || (e is OperationCanceledException && !cancellationToken.IsCancellationRequested))
        {
            await Refuse(id, InternalError, $"cannot reach the server at {_address}: {e.Message}", cancellationToken);
        }
    }

    private async Task Send(string line, JsonNode? id, CancellationToken cancellationToken)
    {
        using var request = new HttpRequestMessage(HttpMethod.Post, _address)
        {
            Content = new StringContent(line, Encoding.UTF8, "application/json"),
        };
        if (_version is not null)
            request.Headers.Add("MCP-Protocol-Version", _version);
        using var answer = await _http.SendAsync(request, HttpCompletionOption.ResponseHeadersRead, cancellationToken);
        if (answer.StatusCode == HttpStatusCode.Accepted) return;
        if (!answer.IsSuccessStatusCode)
        {
            await Refuse(
                id,
                InternalError,
                Problem.From(answer.StatusCode, await answer.Content.ReadAsByteArrayAsync(cancellationToken)).Message,
                cancellationToken
            );
            return;
        }

        await using var body = await answer.Content.ReadAsStreamAsync(cancellationToken);
        if (answer.Content.Headers.ContentType?.MediaType != "text/event-stream")
        {
            using var reader = new StreamReader(body);
            await Tell(await reader.ReadToEndAsync(cancellationToken), cancellationToken);
            return;
        }

        await foreach (var item in SseParser.Create(body).EnumerateAsync(cancellationToken))
        {
            if (item.Data.Length > 0) await Tell(item.Data, cancellationToken);
        }
    }

    // JSON-RPC notifications have no ID and must not get a response, so their errors go to standard error.
    private Task Refuse(JsonNode? id, int code, string message, CancellationToken cancellationToken) => id is null && code != ParseError
        ? _context.Error.WriteLineAsync("cavra: " + message)
        : Tell(new JsonObject
        {
            ["jsonrpc"] = "2.0",
            ["id"] = id?.DeepClone(),
            ["error"] = new JsonObject { ["code"] = code, ["message"] = message },
        }.ToJsonString(), cancellationToken);

    private async Task Tell(string message, CancellationToken cancellationToken)
    {
        // Re-serialize the message as a single line, which the stdio transport requires.
        var told = JsonNode.Parse(message)!;
        _version ??= told["result"]?["protocolVersion"]?.ToString();
        await _output.WaitAsync(cancellationToken);
        try
        {
            await _context.Out.WriteLineAsync(told.ToJsonString());
            await _context.Out.FlushAsync(cancellationToken);
        }
        finally
        {
            _output.Release();
        }
    }
}
