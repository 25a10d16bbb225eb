using Cavra.Actors.Runbooks.Inputs;
using Cavra.Actors.Runbooks.Model;
using Cavra.Actors.Sessions;

namespace Cavra.Actors.Runbooks.StepConnectors.Mcp;

/// <summary>
/// Calls one tool on a Model Context Protocol (MCP) server. Policy evaluates the tool name and arguments, and an approval covers both
/// together with the tool's definition.
/// </summary>
public sealed class McpConnector : ServiceConnector
{
    /// <summary>The client's exit code when the server's tool definition differs from the approved one. The tool was not called.</summary>
    public const int OtherDefinition = 4;

    /// <inheritdoc/>
    public override string Name => "mcp";

    /// <inheritdoc/>
    protected override int AddressAt => 0;

    /// <inheritdoc/>
    protected override ImmutableArray<string> NewOptions => [AuthorityOption];

    /// <summary>Presents the call to policy as a program named <c>mcp</c>, with the tool as its subcommand.</summary>
    public override StepCommand Judged(StepCommand command) => McpCall.Read(command.Argv, out _) is { } call
        ? new StepCommand { Argv = ["mcp", call.Tool, call.Json, "--server", call.Address.OriginalString] }
        : command;

    /// <inheritdoc/>
    public override ImmutableArray<string> Reaches(StepCommand command) => McpCall.Read(command.Argv, out _) is { } call
        ? [string.Create(CultureInfo.InvariantCulture, $"{call.Address.Host}:{call.Address.Port}")]
        : [];

    /// <inheritdoc/>
    public override string? CommandProblem(StepCommand command) => McpCall.Read(command.Argv, out var problem) is null ? problem : null;

    /// <inheritdoc/>
    public override ConnectorFailure? Failure(ConnectorCall call, ConnectorEnd end) => end.ExitCode == OtherDefinition
        ? new ConnectorFailure(StepOutcome.NotRun, StepReason.DigestMismatch, end.LastWords ?? "the tool definition has changed")
        : base.Failure(call, end);

    /// <inheritdoc/>
    internal override IEnumerable<(string Field, string Message)> Problems(RunbookStep step)
    {
        if (AddressText.HostProblem(step) is { } host)
            yield return ("command", host);
        if (step.Command.Shell)
            yield return ("command", "With connector: mcp, the command must be a list: a server URL, a tool name and the tool's definition digest.");
        // A command that contains templates is validated during planning, after inputs are substituted.
        else if (!step.Command.Argv.Any(InputTemplate.HasTemplate) && CommandProblem(step.Command) is { } problem)
            yield return ("command", problem);
        else if (step.Command.Argv is [_, var tool, ..] && InputTemplate.HasTemplate(tool))
            yield return ("command", "The tool name cannot come from an input.");
        else if (step.Command.Argv is [var address, ..] && InputTemplate.Parse(address) is [TemplatePart.Input or TemplatePart.Unknown, ..])
            yield return ("command", "The URL must start with literal text, such as https://{{inputs.host}}/mcp.");
    }
}
