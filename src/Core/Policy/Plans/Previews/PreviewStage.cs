using Cavra.Actors.Policy.Rules;
using Cavra.Actors.Policy.SensitiveReads;
using Cavra.Actors.Runbooks.Databases;
using Cavra.Actors.Runbooks.Model;
using Cavra.Actors.Runbooks.Previews;
using Cavra.Actors.Runbooks.Targets;
using Cavra.Actors.Sessions;

namespace Cavra.Actors.Policy.Plans.Previews;

/// <summary>
/// Asks each change that a person approves for its preview, whatever its caller and target (ADR 47). One that binds its command becomes
/// part of the step. Any other is an estimate, which leaves the plan as it is.
/// </summary>
internal sealed class PreviewStage(CompileRequest request, List<(PlannedStep Planned, RunbookStep Step)> steps)
{
    private const int MaxEstimates = 20;

    /// <summary>Inspections run one after another while the approvers wait. Later steps get estimates.</summary>
    private const int MaxInspections = 100;

    private int _inspectionCount;

    public List<PreviewEstimate> Estimates { get; } = [];

    /// <inheritdoc cref="CompiledPlan.PreviewReads"/>
    public List<PlannedStep> Reads { get; } = [];

    private CredentialFileDetector CredentialFiles => field ??= new(request.Policy.CredentialFiles);

    private int WaveChangeCount { get; } = steps.Count(entry => entry is { Step.Wave: not null, Planned.IsChange: true });

    private bool CanEstimate => request is { IsUnattended: false, DeclinesDiff: false }
        && steps[0].Planned.StepId != SqlScript.PrecheckStepId
        && Estimates.Count < MaxEstimates;

    public void Run(ImmutableArray<PlannedGate> gates)
    {
        var approved = gates.Where(gate => !gate.Automatic)
            .SelectMany(gate => gate.StepNumbers, (gate, number) => (Number: number, gate.BeforeStep))
            .OrderBy(entry => entry.Number).DistinctBy(entry => entry.Number);
        foreach (var (number, firstStep) in approved)
        {
            var (step, source) = steps[number - 1];
            if (!step.IsChange)
                AddReadCheck(step, source, firstStep);
            if (step is not { IsChange: true, EnforceReadOnly: false } || TargetKinds.Find<IPreviewPlanner>(source) is not { } planner)
                continue;

            // A preview step runs ahead of all changes.
            var firstPending = step.Preview is null ? Math.Min(firstStep, number) : 1;
            var context = CreateScope(step, firstPending, isEstimate: false) with { IsApprovedLate = firstStep > number };
            var canBind = CanInspect(step, source, firstStep) && planner.CanBind(step, source, context);
            if (canBind && planner.PlanPreview(step, context) is { } inspected)
                AddInspection(planner.Bind(inspected, source, request), step, source);
            else if (firstStep <= number && CanEstimate && NeedsEstimate(step, source) && !DependsOnItems(firstStep, number))
                AddEstimate(planner, step, firstStep);
        }
    }

    /// <summary>Returns whether the step's command is final at its approval, and runs once. A cleanup runs whatever has happened.</summary>
    private bool CanInspect(PlannedStep step, RunbookStep source, int firstStep)
    {
        if (request.Intent.ChecksEveryChange)
            return true;

        // Approvers see the waves of a rolling update as one step, so all are held to their previews or none.
        var isWithinLimit = source.Wave is null ? _inspectionCount < MaxInspections : WaveChangeCount <= MaxInspections;
        return !request.OmitsDefaultProtection && isWithinLimit && firstStep <= step.Number && !source.IsCheck
            && step is { Preview: null, Undo: null, RollbackOf: null, Loop: null, IsCleanup: false, Omitted: null }
            && step.Template is null or { Command: null, Cwd: null }
            && step.Credentials.All(use => use.SealedValue is null);
    }

    /// <summary>A rolling update is estimated on its first hosts. A command with values from earlier steps is not known yet.</summary>
    private static bool NeedsEstimate(PlannedStep step, RunbookStep source) =>
        step is { Preview: null, DeclinesPreview: false, Undo: null, Template: null or { Command: null } }
        && source is { IsCheck: false, Wave: null or { Round: 0 } };

    /// <summary>An estimate reads the command with all items, which lacks the order of nested steps and each item's directory or condition.</summary>
    private bool DependsOnItems(int firstStep, int number) => steps.Take((firstStep - 1)..number).Any(entry =>
        entry.Planned is { IsChange: true, Omitted: null, Loop: { IsNested: true } or { Item.When: not null } or { Item.Cwd: not null } });

    private void AddInspection(PlannedStep inspected, PlannedStep step, RunbookStep source)
    {
        // A missing password must not refuse a command that sudo allows without one.
        if (!inspected.Credentials.Except(step.Credentials).All(use => request.HasCredential(use.Id)))
            return;
        steps[step.Number - 1] = (inspected, source);
        _inspectionCount++;
        if (inspected.Preview is not { } preview)
            return;

        var index = steps.FindIndex(entry => entry.Planned.StepId == preview.PreviewStepId);
        var shared = steps[index].Planned with { Inspection = inspected.Inspection, Hosts = inspected.Hosts, Credentials = inspected.Credentials };
        steps[index] = (shared, steps[index].Step);
    }

    private void AddReadCheck(PlannedStep step, RunbookStep source, int firstStep)
    {
        if (TargetKinds.Find<IPreviewPlanner>(step) is not { } planner || !planner.ChecksRead(step))
            return;
        if (firstStep <= step.Number && CanEstimate && NeedsEstimate(step, source))
            AddEstimate(planner, step, firstStep);
    }

    private void AddEstimate(IPreviewPlanner planner, PlannedStep step, int firstStep)
    {
        var inspected = planner.PlanPreview(step, CreateScope(step, firstStep, isEstimate: true));
        if (inspected?.Inspection is { IsForbidden: false } inspection)
            Estimates.Add(new() { StepNumber = step.Number, Inspection = inspection, HostChange = inspected.HostChange });
    }

    /// <param name="firstStep">The first step that has not run when the inspection does.</param>
    private PreviewContext CreateScope(PlannedStep step, int firstStep, bool isEstimate) => new()
    {
        IsEstimate = isEstimate,
        Request = request,
        EarlierChanges = steps.Take((firstStep - 1)..(step.Number - 1)).Select(entry => entry.Planned)
            .Where(earlier => earlier is { IsProvenReadOnly: false, Omitted: null }),
        CanRead = command => CanRead(PreviewReadRule.CreateRead(step, command)),
        CheckUserSwitch = CheckUserSwitch,
        IsCredentialFile = path => CredentialFiles.IsCredentialFile(path),
        CredentialFiles = request.Policy.OwnCredentialFiles,
    };

    private bool CanRead(PlannedStep read)
    {
        // Whoever asks for this mode wants to approve reads too.
        if (request.Mode == ValidationMode.PerStep || !PreviewReadRule.Allows(read, request.Profile, request.Policy))
            return false;
        if (request.ExternalDecisions?.AllowsRead(read) == false || request.RequirementsAllowRead?.Invoke(read) == false)
            return false;
        Reads.Add(read);
        return true;
    }

    private UserSwitch CheckUserSwitch(PlannedStep step, List<string> accounts)
    {
        if (request.Policy.Settings.CanPreviewWithPrivileges)
            return UserSwitch.Allowed;
        return PrivilegedPreviewRule.FindGrant(step, accounts, request) is null ? UserSwitch.Forbidden : UserSwitch.Granted;
    }
}
