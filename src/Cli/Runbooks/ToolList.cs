using System.CommandLine;
using Cavra.Actors.Cli.Terminal;
using Cavra.Actors.Runbooks.StepConnectors;
using Cavra.Actors.Runbooks.StepConnectors.Mcp;
using ModelContextProtocol;
using ModelContextProtocol.Client;

namespace Cavra.Actors.Cli.Runbooks;

/// <summary><c>cavra runbook tools</c>: what a server offers to steps with <c>connector: mcp</c>.</summary>
internal static class ToolList
{
    internal static Command Create(CliContext context)
    {
        var address = new Argument<string>("ADDRESS") { Description = "The server's address, e.g. https://tools.example/mcp." };
        var token = new Option<string?>("--token-env")
        {
            Description = "Environment variable with a bearer token for the server.",
            HelpName = "VARIABLE",
        };
        var command = new Command("tools", "List the tools of a Model Context Protocol server, with the definitions that steps name.")
        {
            address,
            token,
        };
        if (!ManagedProgram.IsThis) return command.ByManagedProgram();
        command.SetAction(
            async (parsed, stop) =>
            {
                var text = parsed.GetRequiredValue(address);
                if (!Uri.TryCreate(text, UriKind.Absolute, out var server) || server.Scheme is not ("http" or "https"))
                    throw new CliFailureException($"{text} is no http or https address.", ExitCodes.Usage);
                var headers = new Dictionary<string, string> { ["User-Agent"] = ServiceConnector.UserAgent };
                if (parsed.GetValue(token) is { } variable)
                    headers["Authorization"] =
                        "Bearer "
                        + (context.Variable(variable) ?? throw new CliFailureException($"the variable {variable} is not set.", ExitCodes.Usage));
                try
                {
                    var transport = new HttpClientTransport(
                        new()
                        {
                            Endpoint = server,
                            TransportMode = HttpTransportMode.StreamableHttp,
                            AdditionalHeaders = headers,
                        }
                    );
                    await using var client = await McpClient.CreateAsync(transport, cancellationToken: stop);
                    foreach (var tool in (await client.ListToolsAsync(cancellationToken: stop)).Select(t => t.ProtocolTool))
                    {
                        await context.Out.WriteLineAsync(
                            $"{SafeText.Line(tool.Name)}  {ToolDefinition.Of(tool.Name, tool.Description, tool.InputSchema)}"
                        );
                        await context.Out.WriteLineAsync($"    {SafeText.Line((tool.Description ?? "").Split('\n')[0])}");
                    }

                    return ExitCodes.Ok;
                }
                catch (Exception e) when (e is HttpRequestException or IOException or McpException or TimeoutException)
                {
                    throw new CliFailureException($"{server} gives no list of tools: {e.Message}");
                }
            }
        );
        return command;
    }
}
