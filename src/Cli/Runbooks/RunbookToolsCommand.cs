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
internal static class RunbookToolsCommand
{
    internal static Command Create(CliContext context)
    {
        var address = new Argument<string>("ADDRESS") { Description = "MCP server URL, such as https://tools.example/mcp" };
        var token = new Option<string?>("--token-env")
        {
            Description = "Environment variable that holds a bearer token for the MCP server",
            HelpName = "VARIABLE",
        };
        var command = new Command(
            "tools",
            "List the tools of a Model Context Protocol (MCP) server\n"
                + "Prints the definition of each tool, so that you can call the tool from a runbook step.")
        {
            address,
            token,
        };
        if (!ManagedCliLauncher.IsManagedProcess) return command.DelegateToManagedCli();
        command.SetAction(
            async (parsed, cancellationToken) =>
            {
                var text = parsed.GetRequiredValue(address);
                if (!Uri.TryCreate(text, UriKind.Absolute, out var server) || server.Scheme is not ("http" or "https"))
                    throw new CliFailureException($"{text} is not a valid HTTP or HTTPS URL.", ExitCodes.Usage);
                var headers = new Dictionary<string, string> { ["User-Agent"] = UrlRequestConnector.UserAgent };
                if (parsed.GetValue(token) is { } variable)
                    headers["Authorization"] =
                        "Bearer "
                        + (context.GetVariable(variable) ?? throw new CliFailureException($"the variable {variable} is not set.", ExitCodes.Usage));
                return await PrintToolsAsync(context, server, headers, cancellationToken);
            }
        );
        return command;
    }

    private static async Task<int> PrintToolsAsync(
        CliContext context, Uri server, Dictionary<string, string> headers, CancellationToken cancellationToken)
    {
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
            await using var client = await McpClient.CreateAsync(transport, cancellationToken: cancellationToken);
            foreach (var tool in (await client.ListToolsAsync(cancellationToken: cancellationToken)).Select(t => t.ProtocolTool))
            {
                await context.Out.WriteLineAsync(
                    $"{TerminalTextEscaper.EscapeLine(tool.Name)}  {McpToolDigest.ComputeDigest(tool.Name, tool.Description, tool.InputSchema)}"
                );
                await context.Out.WriteLineAsync($"    {TerminalTextEscaper.EscapeLine((tool.Description ?? "").Split('\n')[0])}");
            }

            return ExitCodes.Ok;
        }
        catch (Exception e) when (e is HttpRequestException or IOException or McpException or TimeoutException)
        {
            throw new CliFailureException($"could not list the tools of {server}: {e.Message}");
        }
    }
}
