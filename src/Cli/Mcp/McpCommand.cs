using System.CommandLine;
using Cavra.Actors.Cli.Connection;

namespace Cavra.Actors.Cli.Mcp;

/// <summary>Implements <c>cavra mcp</c>, a stdio MCP server for AI clients that launch their servers as subprocesses.</summary>
internal static class McpCommand
{
    internal static Command Create(CliContext context) =>
        new Command("mcp", "Run an MCP server for AI agents over stdio")
            .Saving(context, "operator", async call =>
            {
                using var bridge = new McpBridge(call.Api.Target, context);
                await bridge.Run(call.Stop);
                return ExitCodes.Ok;
            });
}
