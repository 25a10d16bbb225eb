using Cavra.Actors.Hosts;
using Cavra.Actors.Hosts.Calls;
using Cavra.Actors.Hosts.Inspections;
using Cavra.Actors.Policy.Rules;
using Cavra.Actors.Runbooks.Model;
using Cavra.Actors.Runbooks.StepConnectors;
using Cavra.Actors.Sessions;

namespace Cavra.Actors.Policy.Plans;

/// <summary>Decides which ad hoc commands are inspected, and how far. The plan of equivalent reads tells what policy allows (ADR 47).</summary>
/// <param name="plan">The plan of <paramref name="runbook"/>.</param>
public sealed class InspectionPlanner(Runbook runbook, SessionPlan plan, PolicyData policy, bool declinesDiff)
{
    private const string HostRead = "host";
    private const string FileRead = "files";

    public static bool ReadsBeforeApproval(Runbook commands) => commands.Steps.Any(step => step is not { Preview: null, Inspection: null });

    /// <summary>Returns the reads that the inspections would perform, or null if no command needs one.</summary>
    public Runbook? CreateReads()
    {
        var reads = ImmutableArray.CreateBuilder<RunbookStep>();
        foreach (var (step, planned) in ListCommands().Where(command => NeedsInspection(command.Planned)))
        {
            reads.Add(CreateRead(step, planned, HostRead, new() { Argv = ["ls"] }));
            if (!HasDiff(planned))
                continue;
            var files = new PlannedHostChange { Items = [.. DiffOperations.List(planned).SelectMany(DiffOperations.ListItems)] };
            reads.Add(CreateRead(step, planned, FileRead, HostChangePlanner.CreateReadCommand(planned, files)));
        }

        return reads.Count == 0 ? null : runbook with { Steps = reads.ToImmutable() };
    }

    /// <param name="reads">The plan of <see cref="CreateReads"/>, or null if there is none.</param>
    public Runbook AddInspections(SessionPlan? reads)
    {
        var free = (reads?.Steps ?? []).Where(read => read.Decision.Verdict == Verdict.Allow).Select(read => read.StepId).ToHashSet();
        return runbook with { Steps = [.. ListCommands().Select(command => command.Step with { Inspection = CreateRequest(command.Planned) })] };

        InspectionRequest? CreateRequest(PlannedStep step)
        {
            if (!NeedsInspection(step))
                return null;
            var isAllowed = step.Preview is not null || free.Contains(GetReadId(step, HostRead));
            var showsDiff = step is { Preview: not null, HostChange.Probe: null } || (isAllowed && free.Contains(GetReadId(step, FileRead)));
            var isBinding = HasStableDiff(step) ? showsDiff : isAllowed && HasList(step);
            return new(isAllowed, showsDiff, isBinding || step.Preview is not null, RequiresSudo: !declinesDiff && !SudoCall.MayBeOptional(step));
        }
    }

    private static string GetReadId(PlannedStep step, string kind) => FormattableString.Invariant($"{kind}_{step.Number}");

    private static RunbookStep CreateRead(RunbookStep step, PlannedStep planned, string kind, StepCommand command) =>
        StepPreview.CreatePreviewStep([step with { Preview = new(command, []) { IsAuto = true } }], GetReadId(planned, kind));

    private IEnumerable<(RunbookStep Step, PlannedStep Planned)> ListCommands() => runbook.Steps.Zip(plan.Steps.Where(step => !step.IsDryRun));

    private bool NeedsInspection(PlannedStep step)
    {
        if (step is not { Connector: StepConnectorRegistry.DefaultWithHosts, IsProvenReadOnly: false, EnforceReadOnly: false })
            return false;
        if (!plan.Gates.Any(gate => !gate.Automatic && gate.StepNumbers.Contains(step.Number)))
            return false;
        return step is { Rollback.Automatic: true } or { Guard: not null } or { Preview: not null }
            || HasDiff(step) || HasList(step) || step.Hosts.DistinctBy(host => host.User).Any(host => !SudoCall.List(step, host).IsEmpty);
    }

    private bool HasList(PlannedStep step) => !declinesDiff && HostProbePlanner.CanList(step);

    private bool HasDiff(PlannedStep step) =>
        !declinesDiff && !step.HasOutsideState && (HasStableDiff(step) || DiffOperations.List(step).Any(DiffOperations.WritesText));

    private bool HasStableDiff(PlannedStep step) => step.Action switch
    {
        StepAction.Run => HostChangePlanner.HasStableDiff(step, policy),
        StepAction.Copy copy => copy.File.Upload is not null,
        _ => false,
    };
}
