using Cavra.Actors.Clouds;
using Cavra.Actors.CommandAnalysis;
using Cavra.Actors.Runbooks.AdHoc;
using Cavra.Actors.Runbooks.Model;
using Cavra.Actors.Runbooks.Planning;
using Cavra.Actors.Runbooks.StepConnectors;
using Cavra.Actors.Sessions;
using Cavra.Actors.Targets;

namespace Cavra.Actors.Runbooks.Clouds.Terraform;

/// <summary>
/// Turns an apply into a plan with the read login, followed by one step for each kind of plan. A step's approvers are fixed when the run is
/// planned, so a plan that loses resources needs a step of its own.
/// </summary>
internal sealed class TerraformStepExpander : IStepDefaults
{
    public Runbook AddDefaults(PlanningRequest request, IReadOnlyDictionary<string, string> inputs)
    {
        var runbook = request.Runbook;
        if (!runbook.EnumerateAllSteps().Any(entry => FindCommand(entry.Step, request) is not null))
            return runbook;

        var slot = 0;
        return runbook with
        {
            Title = PipedInputCommand.RemoveNote(runbook.Title),
            Prechecks = [.. runbook.Prechecks.SelectMany(ExpandStep)],
            Steps = [.. runbook.Steps.SelectMany(ExpandStep)],
            Postchecks = [.. runbook.Postchecks.SelectMany(ExpandStep)],
        };

        RunbookStep[] ExpandStep(RunbookStep step)
        {
            if (FindCommand(step, request) is not { } command)
                return [step];
            if (request.Intent.UsesCallerPaths)
                step = ConvertTypedStep(step);
            else if (command.Verb == "plan")
                command = command.With(TerraformOptions.Drift);
            command = TerraformStateLocator.AddLocation(command, step, request, inputs);
            return Expand(step with { OnFailure = step.OnFailure ?? OnFailure.Fail, MaxRetries = 0 }, command, ++slot);
        }
    }

    public RunbookStep AddInputTypes(RunbookStep step, PlanningContext context) => step;

    /// <summary>Returns null for another kind of step, and for one that is already expanded.</summary>
    private static TerraformCommand? FindCommand(RunbookStep step, PlanningRequest request)
    {
        if (step.Target is null)
            return null;
        var isDeclared = StepConnectorRegistry.FindByName(step.Connector) is { RunsModule: true };
        var command = isDeclared ? TerraformCommand.Parse(step.Command.Argv) : FindTypedCommand(step, request);
        return command?.FindProblem() is null ? command : null;
    }

    /// <summary>A drop-in always names the workspace, and sends the module as sealed input instead of a folder.</summary>
    private static TerraformCommand? FindTypedCommand(RunbookStep step, PlanningRequest request)
    {
        if (!request.Intent.UsesCallerPaths || step is not { Rollback: null, Copy: null, Terminal: null })
            return null;
        if (step is { Folder: null, Input: not null })
        {
            var words = PlainCommandParser.Parse(PipedInputCommand.RemoveInput(step.Command));
            var wrapped = TerraformCommand.Parse(words ?? []);
            return wrapped?.Find(TerraformOptions.Workspace) is null ? null : wrapped;
        }

        var cloud = request.Inventory.Get<InventoryCloud>().GetValueOrDefault(TargetReference.Parse(step.Target)?.Name ?? "");
        var canPlan = step is { Folder: not null, Input: null, Command.Shell: false } && (cloud?.ReadCredential ?? cloud?.ReadRole) is not null;
        return canPlan ? TerraformCommand.Parse(step.Command.Argv) : null;
    }

    private static RunbookStep ConvertTypedStep(RunbookStep step) => step with
    {
        Name = PipedInputCommand.RemoveNote(step.Name),
        Connector = TerraformSteps.ConnectorName,
        Cwd = Transfers.WorkerPath.Work,
        Timeout = step.Timeout == RunbookStep.DefaultTimeout ? TerraformSteps.DefaultTimeout : step.Timeout,
        CanExtendTimeout = false,
        InfersRollback = false,
    };

    private static RunbookStep[] Expand(RunbookStep step, TerraformCommand command, int slot)
    {
        if (command.IsRead)
            return [ToRead(step, command)];
        if (!command.IsApply && !command.CreatesMissingWorkspace)
            return [ToChange(step, command)];

        var id = FormattableString.Invariant($"terraform_{slot}");
        var plan = TerraformSteps.FormatPlanPath(slot);
        if (command.CreatesMissingWorkspace)
        {
            var select = command.Without("-or-create");
            var create = ToChange(step, select with { Verb = "workspace new" }) with { When = FormatCondition(step, id, "missing") };
            return [ToFirstStep(step, select.With($"-out={plan}"), id, "Look for the workspace"), create];
        }

        var planning = command.Without("-auto-approve") with { Verb = "plan" };
        planning = command.Verb == "destroy" ? planning.With("-destroy") : planning;
        var apply = ToChange(step, planning with { Verb = "apply", Operands = [plan] }) with
        {
            Folder = null,
            TypedFolder = null,
            Input = null,
            Preview = new(new() { Argv = [command.Program, "show", plan] }, []),
        };
        var destructive = apply with
        {
            Name = $"{step.Name} (destroys, replaces or forgets resources)",
            When = FormatCondition(step, id, "destructive"),
            Destructive = true,
            BlastRadius = step.BlastRadius == BlastRadius.High ? BlastRadius.High : BlastRadius.Medium,
        };
        var first = ToFirstStep(step, planning.With($"-out={plan}"), id, $"Plan: {step.Name}");
        return [first, apply with { When = FormatCondition(step, id, "safe") }, destructive];
    }

    /// <summary>The author's approvers and warnings are for the change that follows.</summary>
    private static RunbookStep ToFirstStep(RunbookStep step, TerraformCommand command, string id, string name) => ToRead(step, command) with
    {
        Name = name,
        Description = null,
        StepId = id,
        Outputs = [new(TerraformSteps.ResultOutput, id, Json: null, "safe|destructive|unchanged|missing")],
        Critical = false,
        BlastRadius = BlastRadius.Low,
        Quorum = null,
        ActionBudget = null,
    };

    private static RunbookStep ToRead(RunbookStep step, TerraformCommand command) =>
        step with { Command = new() { Argv = command.ToWords() }, Login = TargetLogins.Read, Destructive = false, Irreversible = false };

    private static RunbookStep ToChange(RunbookStep step, TerraformCommand command) => step with
    {
        Command = new() { Argv = command.ToWords() },
        Irreversible = true,
        Grace = step.Grace > TimeSpan.Zero ? step.Grace : TerraformSteps.DefaultGrace,
        Keep = [KeptFile.RecoveryDirectory + "*"],
    };

    private static string FormatCondition(RunbookStep step, string id, string result)
    {
        var condition = $"steps.{id}.{TerraformSteps.ResultOutput} == '{result}'";
        return step.When is null ? condition : $"({step.When}) && {condition}";
    }
}
