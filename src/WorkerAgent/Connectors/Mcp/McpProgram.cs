using Cavra.Actors.Runbooks.StepConnectors;
using Cavra.Actors.Runbooks.StepConnectors.Mcp;
using ModelContextProtocol;
using ModelContextProtocol.Client;
using ModelContextProtocol.Protocol;

namespace Cavra.Actors.WorkerAgent.Connectors.Mcp;

/// <summary>
/// Calls the tool of a <c>connector: mcp</c> step once, without retries. The tool's result goes to standard output. Tool errors and all
/// other messages go to standard error.
/// </summary>
internal static class McpProgram
{
    private const int Failed = 1;

    internal static async Task<int> Run(McpCall call, StepEnding ending)
    {
        var headers = new Dictionary<string, string> { ["User-Agent"] = ServiceConnector.UserAgent };
        if (call.Token is { } variable)
        {
            if (Environment.GetEnvironmentVariable(variable) is not { Length: > 0 } token)
                return await Say($"{variable} is not set: give the step a credential with env: {variable}", ClientConnector.Misused);
            headers["Authorization"] = "Bearer " + token.TrimEnd('\r', '\n');
        }

        using var service = ServiceClient.Open(call.Authority, out var problem);
        if (service is null)
            return await Say(problem!, ClientConnector.Misused);
        var transport = new HttpClientTransport(
            new HttpClientTransportOptions
            {
                Endpoint = call.Address,
                TransportMode = HttpTransportMode.StreamableHttp,
                AdditionalHeaders = headers,
                MaxReconnectionAttempts = 0,
            },
            service.Http
        );
        var isSent = false;
        try
        {
            await using var client = await McpClient.CreateAsync(transport, cancellationToken: ending.Asked);
            if ((await client.ListToolsAsync(cancellationToken: ending.Asked)).FirstOrDefault(t => t.Name == call.Tool)?.ProtocolTool is not { } tool)
                return await Say($"{call.Address.Host} has no tool {call.Tool}", ClientConnector.NotAsked);
            if (ToolDefinition.Of(tool.Name, tool.Description, tool.InputSchema) is var now && now != call.Definition)
                return await Say(
                    $"the tool {call.Tool} has changed since it was approved: the digest of its definition is now {now}, but the runbook "
                        + $"specifies {call.Definition}",
                    McpConnector.OtherDefinition
                );
            isSent = true;
            var arguments = JsonSerializer.Deserialize<Dictionary<string, object?>>(call.Json);
            return await Print(await client.CallToolAsync(call.Tool, arguments, cancellationToken: ending.Asked));
        }
        catch (McpProtocolException refused) when (isSent)
        {
            // A protocol error means that the server received the call and rejected it, so the outcome is known.
            return await Say(refused.Message, Failed);
        }
        catch (Exception error) when (error is HttpRequestException or IOException or McpException or OperationCanceledException or TimeoutException)
        {
            isSent &= error is not HttpRequestException { HttpRequestError: HttpRequestError.ConnectionError };
            var why = error is OperationCanceledException ? $"{call.Address.Host} did not respond in time"
                : ServiceClient.Words(error, call.Authority is not null);
            return isSent ? await Say($"{call.Tool} was called: {why}", ClientConnector.NoAnswer)
                : await Say($"{call.Tool} was not called: {why}", ClientConnector.NotAsked);
        }
    }

    private static async Task<int> Print(CallToolResult answer)
    {
        var to = answer.IsError == true ? Console.Error : Console.Out;
        foreach (var block in answer.Content)
            await to.WriteLineAsync(block is TextContentBlock text ? text.Text : $"({block.Type})");
        if (answer.Content.Count == 0 && answer.StructuredContent is { } structured)
            await to.WriteLineAsync(structured.ToString());
        return answer.IsError == true ? Failed : 0;
    }

    private static async Task<int> Say(string text, int code)
    {
        await Console.Error.WriteLineAsync(text);
        return code;
    }
}
