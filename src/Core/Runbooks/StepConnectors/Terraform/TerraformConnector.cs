using Cavra.Actors.Hosts.Calls;
using Cavra.Actors.Runbooks.Clouds.Terraform;
using Cavra.Actors.Runbooks.Model;
using Cavra.Actors.Sessions;

namespace Cavra.Actors.Runbooks.StepConnectors.Terraform;

/// <summary>Initializes a module on the worker, and runs one command of OpenTofu or Terraform in it.</summary>
public sealed class TerraformConnector : StepConnector
{
    private const int ChangesExitCode = 2;
    private const string Usage = "With connector: terraform, the command must be a list that starts with tofu or terraform, such as [tofu, apply].";

    /// <inheritdoc/>
    public override string Name => TerraformSteps.ConnectorName;

    /// <inheritdoc/>
    public override bool RequiresFolder => true;

    /// <inheritdoc/>
    public override bool RunsModule => true;

    /// <inheritdoc/>
    internal override bool RunsOnWorker => true;

    /// <inheritdoc/>
    internal override bool SupportsListInputs => false;

    /// <inheritdoc/>
    internal override TimeSpan? DefaultTimeout => TerraformSteps.DefaultTimeout;

    /// <summary>The preview only prints what the plan has left. Variables and the backend's settings decide nothing for policy.</summary>
    public override StepCommand ToPolicyCommand(StepCommand command)
    {
        if (TerraformCommand.Parse(command.Argv) is not { } parsed)
            return command;
        if (parsed.Verb == "show" && TerraformSteps.FindSharedDirectory(parsed) is { } directory)
            return new() { Argv = ["cat", $"{directory}/review"] };
        return new() { Argv = parsed.Without("-var", "-var-file", TerraformOptions.BackendConfig, TerraformOptions.Location).ToWords() };
    }

    /// <inheritdoc/>
    public override string? ValidateCommand(StepCommand command) => TerraformCommand.Parse(command.Argv) is null ? Usage : null;

    /// <inheritdoc/>
    public override ConnectorLaunch CreateLaunch(ConnectorCall call)
    {
        var command = TerraformCommand.Parse(call.Command.Argv) ?? throw new ArgumentException(Usage, nameof(call));
        using var resource = typeof(TerraformConnector).Assembly.GetManifestResourceStream("terraform/run.sh")!;
        using var script = new StreamReader(resource);
        return new()
        {
            Argv = ["/bin/sh", $"{ConnectorLaunch.FilesDirectory}/run.sh"],
            Files = [new("run.sh", script.ReadToEnd()), new("settings", TerraformSettingsWriter.Write(call.Step, command))],
        };
    }

    /// <inheritdoc/>
    public override ConnectorFailure? ClassifyFailure(ConnectorCall call, ConnectorExitResult exit) =>
        exit.ExitCode == ChangesExitCode && call.Command.Argv.Contains(TerraformOptions.Drift)
            ? new(StepOutcome.Failed, StepReason.ExitCode, "drift: the plan is not empty")
            : null;

    /// <inheritdoc/>
    internal override IEnumerable<(string Field, string Message)> ValidateStep(RunbookStep step)
    {
        if (step.Target is null)
            yield return ("target", "A step with connector: terraform requires `target: cloud/NAME`.");
        var command = step.Command.Shell ? null : TerraformCommand.Parse(step.Command.Argv);
        if ((command is null ? Usage : command.FindProblem()) is { } problem)
            yield return ("command", problem);

        var isExpanded = command is { IsApply: true } or { CreatesMissingWorkspace: true };
        (string Field, bool IsSet)[] fields =
        [
            ("rollback", step.Rollback is not null), ("preview", step.Preview is not null || step.DeclinesPreview), ("retry", step.MaxRetries > 0),
            ("login", step.Login is not null), ("keep", !step.Keep.IsEmpty), ("cwd", step.Cwd != "/work"), ("always", step.IsCleanup),
            ("for_each", !step.ForEach.IsEmpty || step.Wave is not null), ("terminal", step.Terminal is not null),
            ("id", isExpanded && step.StepId is not null), ("outputs", isExpanded && !step.Outputs.IsEmpty),
            ("expect", isExpanded && step.Expect != new StepExpectation(0, null)),
        ];
        foreach (var (field, _) in fields.Where(entry => entry.IsSet))
            yield return (field, $"This step cannot have '{field}' with connector: terraform.");
    }
}
