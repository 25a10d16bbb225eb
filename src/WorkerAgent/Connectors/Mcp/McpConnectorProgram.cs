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
internal static class McpConnectorProgram
{
    private const int FailureExitCode = 1;

    internal static async Task<int> RunAsync(McpStepRequest call, StepCancellationMonitor cancellation)
    {
        var headers = new Dictionary<string, string> { ["User-Agent"] = UrlRequestConnector.UserAgent };
        if (call.TokenVariable is { } variable)
        {
            if (Environment.GetEnvironmentVariable(variable) is not { Length: > 0 } token)
                return await PrintErrorAsync(
                    $"{variable} is not set. Add a credential to the step with 'env: {variable}'", RemoteClientConnector.ExitUsageError);
            headers["Authorization"] = "Bearer " + token.TrimEnd('\r', '\n');
        }

        using var service = ConnectorHttpClient.Create(call.CaFile, out var problem);
        if (service is null)
            return await PrintErrorAsync(problem!, RemoteClientConnector.ExitUsageError);
        var transport = new HttpClientTransport(
            new HttpClientTransportOptions
            {
                Endpoint = call.ServerUrl,
                TransportMode = HttpTransportMode.StreamableHttp,
                AdditionalHeaders = headers,
                MaxReconnectionAttempts = 0,
            },
            service.Http
        );
        return await CallToolAsync(call, transport, cancellation);
    }

    private static async Task<int> CallToolAsync(McpStepRequest call, HttpClientTransport transport, StepCancellationMonitor cancellation)
    {
        var isSent = false;
        try
        {
            await using var client = await McpClient.CreateAsync(transport, cancellationToken: cancellation.Token);
            if ((await client.ListToolsAsync(cancellationToken: cancellation.Token))
                .FirstOrDefault(t => t.Name == call.Tool)?.ProtocolTool is not { } tool)
                return await PrintErrorAsync($"{call.ServerUrl.Host} has no tool {call.Tool}", RemoteClientConnector.ExitNotSent);
            if (McpToolDigest.ComputeDigest(tool.Name, tool.Description, tool.InputSchema) is var currentDefinition
                && currentDefinition != call.DefinitionDigest)
                return await PrintErrorAsync(
                    $"the tool {call.Tool} has changed since it was approved: the digest of its definition is now {currentDefinition}, but the runbook "
                        + $"specifies {call.DefinitionDigest}",
                    McpConnector.ExitDefinitionMismatch
                );
            isSent = true;
            var arguments = JsonSerializer.Deserialize<Dictionary<string, object?>>(call.ArgumentsJson);
            return await PrintToolResultAsync(await client.CallToolAsync(call.Tool, arguments, cancellationToken: cancellation.Token));
        }
        catch (McpProtocolException protocolError) when (isSent)
        {
            // A protocol error means that the server received the call and rejected it, so the outcome is known.
            return await PrintErrorAsync(protocolError.Message, FailureExitCode);
        }
        catch (Exception error) when (error is HttpRequestException or IOException or McpException or OperationCanceledException or TimeoutException)
        {
            isSent &= error is not HttpRequestException { HttpRequestError: HttpRequestError.ConnectionError };
            var reason = error is OperationCanceledException ? $"{call.ServerUrl.Host} did not respond in time"
                : ConnectorHttpClient.FormatError(error, call.CaFile is not null);
            return isSent ? await PrintErrorAsync($"{call.Tool} was called: {reason}", RemoteClientConnector.ExitNoResponse)
                : await PrintErrorAsync($"{call.Tool} was not called: {reason}", RemoteClientConnector.ExitNotSent);
        }
    }

    private static async Task<int> PrintToolResultAsync(CallToolResult result)
    {
        var writer = result.IsError == true ? Console.Error : Console.Out;
        foreach (var block in result.Content)
            await writer.WriteLineAsync(block is TextContentBlock text ? text.Text : $"({block.Type})");
        if (result.Content.Count == 0 && result.StructuredContent is { } structured)
            await writer.WriteLineAsync(structured.ToString());
        return result.IsError == true ? FailureExitCode : 0;
    }

    private static async Task<int> PrintErrorAsync(string message, int exitCode)
    {
        await Console.Error.WriteLineAsync(message);
        return exitCode;
    }
}
