using Cavra.Actors.Hosts.Calls;
using Cavra.Actors.Runbooks.Inputs;
using Cavra.Actors.Runbooks.Model;
using Cavra.Actors.Sessions;

namespace Cavra.Actors.Runbooks.StepConnectors.Mcp;

/// <summary>
/// Calls one tool on a Model Context Protocol (MCP) server. Policy evaluates the tool name and arguments, and an approval covers both
/// together with the tool's definition.
/// </summary>
public sealed class McpConnector : UrlRequestConnector
{
    /// <summary>The client's exit code when the server's tool definition differs from the approved one. The tool was not called.</summary>
    public const int ExitDefinitionMismatch = 4;

    /// <inheritdoc/>
    public override string Name => "mcp";

    /// <inheritdoc/>
    protected override int UrlArgumentIndex => 0;

    /// <summary>Presents the call to policy as a program named <c>mcp</c>, with the tool as its subcommand.</summary>
    public override StepCommand ToPolicyCommand(StepCommand command) => McpStepRequest.Parse(command.Argv, out _) is { } call
        ? new StepCommand { Argv = ["mcp", call.Tool, call.ArgumentsJson, "--server", call.ServerUrl.OriginalString] }
        : command;

    /// <inheritdoc/>
    public override ImmutableArray<string> GetNetworkDestinations(StepCommand command) => McpStepRequest.Parse(command.Argv, out _) is { } call
        ? [string.Create(CultureInfo.InvariantCulture, $"{call.ServerUrl.Host}:{call.ServerUrl.Port}")]
        : [];

    /// <inheritdoc/>
    public override string? ValidateCommand(StepCommand command) => McpStepRequest.Parse(command.Argv, out var problem) is null ? problem : null;

    /// <inheritdoc/>
    public override ConnectorFailure? ClassifyFailure(ConnectorCall call, ConnectorExitResult exit) => exit.ExitCode == ExitDefinitionMismatch
        ? new ConnectorFailure(StepOutcome.NotRun, StepReason.DigestMismatch, exit.LastOutputLine ?? "the tool definition has changed")
        : base.ClassifyFailure(call, exit);

    /// <inheritdoc/>
    internal override IEnumerable<(string Field, string Message)> ValidateStep(RunbookStep step)
    {
        if (CommandUrlValidator.ValidateUrlHosts(step) is { } hostError)
            yield return ("command", hostError);
        if (step.Command.Shell)
            yield return ("command", "With connector: mcp, the command must be a list: a server URL, a tool name and the tool's definition digest.");
        // A command that contains templates is validated during planning, after inputs are substituted.
        else if (!step.Command.Argv.Any(InputTemplateParser.HasTemplate) && ValidateCommand(step.Command) is { } problem)
            yield return ("command", problem);
        else if (step.Command.Argv is [_, var tool, ..] && InputTemplateParser.HasTemplate(tool))
            yield return ("command", "The tool name cannot come from an input.");
        else if (step.Command.Argv is [var address, ..]
            && InputTemplateParser.Parse(address) is [TemplatePart.InputReference or TemplatePart.UnknownTemplate, ..])
            yield return ("command", "The URL must start with literal text, such as https://{{inputs.host}}/mcp.");
    }
}
