using System.CommandLine;
using Cavra.Actors.Cli.Terminal;
using Cavra.Actors.Runbooks.StepConnectors;
using Cavra.Actors.Runbooks.StepConnectors.Mcp;
using ModelContextProtocol;
using ModelContextProtocol.Client;

namespace Cavra.Actors.Cli.Runbooks;

/// <summary>
/// Implements <c>cavra runbook tools</c>, which lists the tools that an MCP server offers to steps with <c>connector: mcp</c>.
/// </summary>
internal static class ToolList
{
    internal static Command Create(CliContext context)
    {
        var address = new Argument<string>("ADDRESS") { Description = "MCP server URL, such as https://tools.example/mcp" };
        var token = new Option<string?>("--token-env")
        {
            Description = "Environment variable that holds a bearer token for the MCP server",
            HelpName = "VARIABLE",
        };
        var command = new Command("tools", "List an MCP server's tools and their definitions for use in runbook steps")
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
                    throw new CliFailureException($"{text} is not a valid HTTP or HTTPS URL.", ExitCodes.Usage);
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
                    throw new CliFailureException($"could not list the tools of {server}: {e.Message}");
                }
            }
        );
        return command;
    }
}
