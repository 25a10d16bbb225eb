using System.CommandLine;
using Cavra.Actors.Cli.Connection;

namespace Cavra.Actors.Cli.Mcp;

/// <summary>Implements <c>cavra mcp</c>, a stdio MCP server for AI clients that launch their servers as subprocesses.</summary>
internal static class McpCommand
{
    internal static Command Create(CliContext context) =>
        new Command(
            "mcp",
            "Run an MCP server for AI agents over stdio\n"
                + "AI agents can use Cavra through this Model Context Protocol (MCP) server, which communicates over standard input and output.")
            .WithRawApiHandler(context, "operator", async call =>
            {
                using var bridge = new McpStdioBridge(call.Api.Target, context);
                await bridge.RunAsync(call.CancellationToken);
                return ExitCodes.Ok;
            });
}
