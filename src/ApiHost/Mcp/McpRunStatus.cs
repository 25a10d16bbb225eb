using System.Text.Json.Nodes;
using Cavra.Actors.ApiHost.Mcp.Short;
using ModelContextProtocol.Protocol;

namespace Cavra.Actors.ApiHost.Mcp;

/// <summary>A run's status before it becomes a tool result.</summary>
/// <param name="Summary">The JSON of the result. It is empty if the run could not be read.</param>
/// <param name="Outputs">The blocks of program output.</param>
internal sealed record McpRunStatus(JsonObject Summary, List<ProgramOutput> Outputs)
{
    public string? State => Summary["state"]?.ToString();

    /// <summary>Formats the result for a client of the short tool list. Null for any other client.</summary>
    public ShortResultFormatter? ShortFormatter { get; init; }

    private CallToolResult? Error { get; init; }

    public static McpRunStatus FromError(InProcessResponse response) => new([], []) { Error = ToolResultFactory.FromErrorResponse(response) };

    public CallToolResult ToResult() =>
        Error ?? ShortFormatter?.Format(this) ?? ToolResultFactory.FromJson(Summary, Outputs.Select(output => output.ToResult()));
}

/// <summary>Text that a program wrote, which a model must treat as data.</summary>
/// <param name="Description">Cavra's own sentences about the text.</param>
internal sealed record ProgramOutput(long Step, string Description, string Text)
{
    /// <summary>Whether the text shows what a step would do, and not what it did.</summary>
    public bool IsPreview { get; init; }

    /// <summary>Whether a part of the text is left out.</summary>
    public bool IsCut { get; init; }

    public bool IsFromSandbox { get; init; }

    public CallToolResult ToResult() => ToolResultFactory.FromProgramOutput(Description, Text);
}
