using Cavra.Actors.CommandAnalysis;
using Cavra.Actors.CommandAnalysis.Proof;
using Cavra.Actors.Hosts;
using Cavra.Actors.Hosts.Calls;
using Cavra.Actors.Hosts.Changes;
using Cavra.Actors.Hosts.Commands;
using Cavra.Actors.Hosts.Operations;
using Cavra.Actors.Hosts.Paths;
using Cavra.Actors.Hosts.Terminals;
using Cavra.Actors.Hosts.TrailingReads;
using Cavra.Actors.Operations;
using Cavra.Actors.Runbooks.Model;
using Cavra.Actors.Runbooks.ReversibleChanges;
using Cavra.Actors.Runbooks.StepConnectors;
using Cavra.Actors.Sessions;

namespace Cavra.Actors.Runbooks.Hosts;

/// <summary>Plans changes to files and services on hosts.</summary>
internal sealed class HostChangeKind : ChangeKind
{
    /// <summary>A change to the login user's own keys needs root for its lockout guard.</summary>
    private static readonly string[] PrivilegeHints = ["sudo", "doas", ".ssh", "authorized_"];

    private static readonly FormatLevelRequirement AutomaticFormat = new(FormatFeature.AutomaticHostRollback, "'auto' on hosts");

    public override string ObjectsName => "files and services";

    public override string PreviewCapability => PlannedHostChange.Capability;

    public override string PreviewDescription => "auto (difference for each file)";

    public override string PreviewStepDescription => "this step only reads the files, and the worker calculates the change";

    /// <summary>Returns whether the step has an automatic preview or rollback on hosts.</summary>
    public static bool IsUsedBy(RunbookStep step) => step is { Rollback.IsAutomatic: true } or { Preview.IsAuto: true } && IsOnHosts(step);

    /// <summary>Returns whether the saved copies may belong to another user although the step has no <c>become</c>.</summary>
    public static bool MaySwitchUser(RunbookStep step) =>
        step is not { Undo: null, Guard: null, TestsHost: false } || (IsUsedBy(step) && HintsAtPrivileges(step.Command.Argv.Concat(step.Files)));

    public static bool HintsAtPrivileges(IEnumerable<string> texts) =>
        texts.Any(text => PrivilegeHints.Any(hint => text.Contains(hint, StringComparison.Ordinal)));

    public static bool IsOnHosts(RunbookStep step) => StepConnectorRegistry.FindByName(step.Connector) is { RequiresHosts: true };

    public static FormatLevelRequirement GetRequiredFormat(Runbook runbook) =>
        runbook.EnumerateAllSteps().Any(entry => IsUsedBy(entry.Step)) ? AutomaticFormat : default;

    public override bool AppliesTo(RunbookStep step) => IsOnHosts(step);

    public override bool AppliesTo(PlannedStep step) => StepConnectorRegistry.FindForStep(step) is { RequiresHosts: true };

    public override string? FindPreviewProblem(RunbookStep step) =>
        IsPlaybook(step) ? "`preview: auto` cannot predict a playbook. Write a preview command with --check and --diff."
        : step.Wave is { } wave && !step.Hosts.SequenceEqual(wave.Hosts)
            ? "In a rolling update, only steps that run on the hosts being updated can have a preview."
            : null;

    public override string? FindRollbackProblem(RunbookStep step) => IsPlaybook(step) && step.Files.IsEmpty
        ? "Cavra cannot tell which files a playbook changes. List them under 'files', or write a rollback command."
        : null;

    public override FormatLevelRequirement GetRequiredFormat(AdHocCommand command) =>
        command is { Rollback: AutomaticRollback.Keyword or AutomaticRollback.OptionalKeyword, Cluster: null } ? AutomaticFormat : default;

    public override AdHocCommand ArrangeCommands(AdHocCommand request, CommandScope scope) =>
        scope.Supports(FormatFeature.FollowedLogs) ? FollowSplitter.Split(request) : request;

    public override PlannedStep Bind(PlannedStep planned, RunbookStep step, PlanningContext context) =>
        context.HostResolver.AddHosts(planned, step, context.Inputs);

    public override bool CanInferRollback(PlannedStep step, PlanningRequest request) => HostChangePlanner.CanInferRollback(step, request);

    public override bool IsActivation(PlannedStep step)
    {
        // A known service has an automatic rollback, unless it is protected.
        if (HostCommandAnalyzer.Analyze(step, step.Command).Operations.Any(operation => operation.Kind == HostOperationKind.Service))
            return false;
        // A written rollback would also start if only that read failed.
        return !TrailingReadAnalyzer.HasTrailingRead(step.Command, []);
    }

    public override string? AdviseOnMissingRollback(PlannedStep step, PlanningRequest request)
    {
        if (!request.InfersRollbacks || step.AllHosts.IsEmpty)
            return null;
        if (HostChangePlanner.ExplainMissingRollback(step, request) is { } problem)
            return $"Cavra cannot roll it back automatically, because {problem}.";
        return HostChangePlanner.NeedsExplicitRollback(HostChangePlanner.AnalyzeForUndo(step, request)) ? AutomaticRollbackAdvice : null;
    }

    public override string? ExplainMissingUndo(PlannedStep step) => HostCommandAnalyzer.ExplainMissingUndo(step);

    public override PlannedStep PlanChange(PlannedStep planned, RunbookStep step, PlanningContext context) =>
        new HostChangePlanner(context).AddHostChange(planned, step);

    public override void CompletePlan(List<(PlannedStep Planned, RunbookStep Step)> steps, PlanningContext context)
    {
        GuardUnitPlanner.JoinGuards(context.Request, steps);
        HostPreviewPlanner.CompletePreviews(steps);
        SudoPasswordPlanner.AddPasswords(context.Request, steps);
        LockoutGuardPlanner.DenyUnsupportedGuards(steps.Select(entry => entry.Planned), context);
    }

    public override PlannedStep KeepAfterFailedRead(PlannedStep step)
    {
        if (step is not { Rollback.Automatic: true, HostChange: { } change, Command.Edit: null })
            return step;
        var endsWithRead = TrailingReadAnalyzer.HasTrailingRead(StepShellState.GetCommandWithState(step, isRollback: false), change.Items);
        return endsWithRead ? step with { HostChange = change with { IsKeptAfterFailedRead = true } } : step;
    }

    public override void PlanHealthChecks(List<(PlannedStep Planned, RunbookStep Step)> steps, PlanningRequest request) =>
        ServiceHealthRule.Apply(request, steps);

    public override IEnumerable<string> ListCapabilities(PlannedStep step) => step.HostChange is null ? [] : [PlannedHostChange.Capability];

    public override int ExtendTimeout(PlannedStep step, int seconds, bool isRestore) => step.HostChange switch
    {
        null => seconds,
        _ when isRestore => Math.Max(seconds, HostChangeScript.MinRestoreTimeoutSeconds),
        // Recording waits for the health of a release.
        { HasContainers: true } => seconds + HostChangeScript.MinRestoreTimeoutSeconds,
        _ => seconds,
    };

    public override bool IsPredictableAfter(RunbookStep step, PreviewScope scope) => HostPreviewOrder.LeavesHostsPredictable(step, scope);

    /// <summary>Typed commands must not ask twice, so their previews always move, and may become estimates.</summary>
    public override bool CanPreviewEarly(RunbookStep preview, PreviewScope scope) =>
        scope.Runbook.RunbookId == AdHocCommand.RunbookId || (HostPreviewOrder.CanListEarly(preview, scope) ?? scope.IsPredictable(this));

    /// <summary>A typed command fails instead, and its author submits it again.</summary>
    public override bool PausesAtMismatch(PlannedStep step) => step.HostChange is not { IsDiffOptional: true };

    public override bool ListsMatches(PlannedStep step) => step.HostChange?.Probe is not null;

    /// <summary>A moved tag then asks once for <c>pull</c> and <c>up</c>.</summary>
    public override bool SharesPreview(PlannedStep step, PlannedStep later) =>
        ListsContainers(step) && ListsContainers(later) && step.HostNames.Intersect(later.HostNames, StringComparer.Ordinal).Any();

    public override bool MayShowPrivateContent(PlannedStep step) => HostContentDetector.MayShowContent(step);

    public override IEnumerable<string> ListSearchTexts(PlannedStep step) =>
        step.HostChange?.Items.Select(item => Path.Join(item.Target, item.IsChangedPath ? item.Name : "")) ?? [];

    public override string? FindIrreversibleAction(AnalyzedCommand command) => null;

    public override IEnumerable<string> FindEditedObjects(AnalyzedCommand command) => [];

    public override PlannedStep? PlanInspection(PlannedStep step, InspectionScope scope) =>
        step.Connector == StepConnectorRegistry.DefaultWithHosts ? new HostInspectionBuilder(step, scope).Build() : null;

    public override bool BindsCommandsToInspection => true;

    public override PlannedStep BindToInspection(PlannedStep inspected, RunbookStep source, PlanningRequest request) =>
        SudoPasswordPlanner.AddPasswordForInspection(OptionalUndoRule.ApplyToInspected(inspected, source, request), request);

    public override bool HasPreviewStep(PlannedStep step, ImmutableArray<DeclaredTool> tools)
    {
        // The command of an edit is its diff.
        if (step.Action is StepAction.Edit)
            return false;
        if (step.Copy is { Upload: not null } copy)
            return step.Guard is not null || !HostPaths.IsProtected(new("copy", copy.Path));
        // Release 1.0.0 had no lists for Docker commands.
        return HostPreviewRules.HasStableDiff(step, tools) || HostPreviewRules.CanList(step, FormatFeature.HostProbes);
    }

    public override RunbookStep RestrictToPreview(RunbookStep step) => step with { Become = null, Credentials = [], Targets = [] };

    public override PlannedStep RestrictToPreview(PlannedStep step) =>
        step with { Become = null, Credentials = [.. step.Credentials.Where(credential => credential.Env is null)] };

    public override Reversal GetReversal(PlannedStep step) => step.HostChange switch
    {
        null => Reversal.Unknown,
        { IsPartial: true } => Reversal.Partial,
        _ when HostChangeItems.IsUndoUnchecked(step) => Reversal.Partial,
        var change when HostChangeItems.ListServices(change).Any() => Reversal.State,
        _ => Reversal.Exact,
    };

    public override bool IsUndoOptional(PlannedStep step) => step.AppliedChange is { IsUndoOptional: true };

    public override bool MayHoldOnlyCopy(PlannedStep step) => BackupDetector.MayWriteCopy(step);

    public override bool MayShareObjects(PlannedStep step, PlannedStep other) => BackupDetector.HaveCommonPath(step, other);

    public override bool IsRestoredPerHost => true;

    public override IEnumerable<string> ListPlaces(PlannedStep step) => step.HostNames;

    public override bool RestoresContent(PlannedStep step) => step.HostChange?.Items.Any(item => item.IsChangedPath) ?? true;

    public override string? GetUndoScope(PlannedStep step) => step.HostChange?.Account;

    /// <summary>
    /// A service takes all of its host's earlier steps with it. Other steps keep their place, so that a load balancer still drains a server
    /// before it is restored.
    /// </summary>
    public override bool MustKeepUndoOrder(PlannedStep step) => step.HostChange is { HasServices: false };

    public override bool IsInterruptedByUndo(PlannedStep step) =>
        step.HostChange is { } change && change.Items.Any(item => item is { Action: HostChangeItem.Service, Name: "restart" or "start" });

    public override IEnumerable<string> ListRestoredObjects(PlannedStep step) =>
        step.HostChange!.Items.Where(item => item.IsChangedPath).Select(item => item.Target);

    public override IEnumerable<string> ListWrittenPlaces(PlannedStep step) =>
        HostCommandAnalyzer.AnalyzeSaved(step, step.Command).Operations.Where(WritesContent).Select(operation => operation.Target);

    public override string DescribeFinishedWork(PlannedStep step, string worker, string? unknownHosts) =>
        $"it is no longer running on {unknownHosts ?? "its hosts"}";

    public override IEnumerable<string?> ListLogins(PlannedStep step) =>
        step.AllHosts.SelectMany(host => host.ConnectionChain)
            .SelectMany(host => new[] { host.KeyCredential, host.BecomeCredential, host.SudoCredential });

    public override RunbookStep AddUndoTarget(RunbookStep undo, UndoPart part) => undo with
    {
        Connector = StepFieldSchemas.GetDefaultConnector(part.Hosts),
        Hosts = part.Hosts,
        Become = part.Steps[0].HostChange?.Account,
    };

    private static bool ListsContainers(PlannedStep step) => step is { InspectsItself: true, HostChange.Probe.ListsContainers: true };

    private static bool WritesContent(HostOperation operation) => operation.Kind
        is HostOperationKind.Write or HostOperationKind.Edit or HostOperationKind.Copy or HostOperationKind.Install or HostOperationKind.Extract;

    private static bool IsPlaybook(RunbookStep step) => StepConnectorRegistry.FindByName(step.Connector) is { SupportsScripts: false };
}
