using System.CommandLine;
using Cavra.Actors.Cli.Connection;

namespace Cavra.Actors.Cli.Mcp;

/// <summary><c>cavra mcp</c>: for AI clients that start their servers themselves.</summary>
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
