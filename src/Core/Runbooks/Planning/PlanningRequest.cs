using Cavra.Actors.CommandAnalysis;
using Cavra.Actors.CommandAnalysis.Proof;
using Cavra.Actors.Runbooks.Clouds.Transfers;
using Cavra.Actors.Runbooks.Model;
using Cavra.Actors.Sessions;
using Cavra.Actors.Targets;

namespace Cavra.Actors.Runbooks.Planning;

/// <summary>What a kind of target knows about the run that is being planned, and what it can ask the policy.</summary>
public abstract record PlanningRequest
{
    public required Runbook Runbook { get; init; }

    /// <summary>Whether the runbook version was stored before release 1.0.0.</summary>
    public bool PredatesV1 { get; init; }

    internal RunIntent Intent => Runbook.Intent;

    /// <summary>Whether changes are previewed and saved without their author asking for it. A shadow run has none.</summary>
    public bool InspectsChanges { get; init; }

    /// <inheritdoc cref="PlanRequest.OmitsDefaultProtection"/>
    public bool OmitsDefaultProtection { get; init; }

    /// <inheritdoc cref="AdHocCommand.DeclinesDiff"/>
    public bool DeclinesDiff { get; init; }

    /// <inheritdoc cref="AdHocCommand.AsksWhenUnhealthy"/>
    public bool AsksWhenUnhealthy { get; init; }

    /// <summary>Whether a single approval covers every step that is known before the run starts.</summary>
    public bool ApproveOnce { get; init; }

    /// <summary>Whether to omit steps that are mutating or that prompt a user.</summary>
    public bool IsReadOnly { get; init; }

    /// <summary>See <see cref="PlanRequest.SkippedHosts"/>. Plans that have any must not be cached.</summary>
    public ImmutableArray<string> SkippedHosts { get; init; }

    /// <summary>Whether a change with a default rollback can also run on a target that cannot save it.</summary>
    internal bool CanRunUnsaved => Intent.Rollback == DefaultRollback.IfPossible && AcceptsMissingRollback && !IsEmergency;

    /// <summary>Whether to omit the previews of rows that would follow another change, because each would need a further approval.</summary>
    public bool OmitsLateRowPreviews { get; init; }

    /// <summary>How long automatic rollbacks keep their saved copies.</summary>
    public TimeSpan SavedCopyLifetime { get; init; } = PlannedUndo.DefaultLifetime;

    public TargetInventory Inventory { get; init; } = TargetInventory.Empty;

    internal abstract TargetEnvironment Environment { get; }

    internal abstract bool IsRollbackMandatory { get; }

    /// <summary>Whether an ad hoc change can be approved without a rollback, and without a reason for having none.</summary>
    internal abstract bool AcceptsMissingRollback { get; }

    /// <summary>Whether <c>on_failure</c> applies as written, and a missing rollback makes a step irreversible.</summary>
    internal abstract bool FollowsAuthor { get; }

    /// <summary>Whether an organization's own rules can depend on whether a step is irreversible.</summary>
    internal abstract bool HasRulesOnUndo { get; }

    /// <summary>Whether an emergency replaces approvals, which it does only for changes that can be rolled back.</summary>
    internal abstract bool IsEmergency { get; }

    /// <summary>Whether the policy lets one person approve the deletion of a spare replica.</summary>
    internal abstract bool CanDeleteReplicaAlone { get; }

    /// <summary>Whether the policy lets one person approve the deletion of pods that have ended.</summary>
    internal abstract bool CanDeleteEndedPodsAlone { get; }

    internal abstract ImmutableArray<DeclaredTool> Tools { get; }

    internal abstract IReadOnlySet<string> ShellBuiltins { get; }

    /// <summary>Whether changes get a binding preview and an undo that their author did not ask for.</summary>
    internal bool HasDefaultProtection => InspectsChanges && !OmitsDefaultProtection;

    internal bool DeclinesPreview(RunbookStep step) => DeclinesDiff || step.DeclinesPreview;

    /// <summary>Returns whether the step is held to a preview that its author did not ask for.</summary>
    internal bool CanBindPreview(RunbookStep step) => HasDefaultProtection && !DeclinesPreview(step);

    /// <summary>Returns whether the step gets an <see cref="OfferedUndo"/> if its target can save it.</summary>
    internal bool CanOfferUndo(RunbookStep step) => HasDefaultProtection && !IsReadOnly
        && step is { Rollback: null, Ask: null, Undo: null, RollbackOf: null, IsPreview: false }
        && step is { Irreversible: false } or { IsIrreversibleByDefault: true };

    /// <summary>Returns whether the credential has a value in the run's environment, as far as that is known here.</summary>
    internal abstract bool HasCredential(string id);

    /// <summary>Returns whether the step logs in as root, and the policy treats that as a privilege.</summary>
    internal abstract bool ProtectsRootLogin(PlannedStep step);

    internal abstract bool HasNoSideEffects(PlannedStep step);

    /// <summary>Returns whether the step is a read inside a pod that the policy lets a grant cover.</summary>
    internal abstract bool IsGrantablePodRead(PlannedStep step);

    internal abstract IEnumerable<CommandAnalysisResult> AnalyzeCommandAndRollback(PlannedStep step);

    /// <summary>Returns what is known about the folder of the step, or null if it has none.</summary>
    internal abstract SentFolder? FindFolder(PlannedStep step);

    /// <summary>Returns the text files with the wanted names in one directory of a stored folder.</summary>
    internal abstract IEnumerable<string> ReadFolderTexts(string digest, string directory, Func<string, bool> isWanted);
}
