using Cavra.Actors.Runbooks.Model;
using Cavra.Actors.Runbooks.Planning;
using Cavra.Actors.Sessions;

namespace Cavra.Actors.Runbooks.Previews;

/// <summary>What an <see cref="IPreviewPlanner"/> can ask about the run and the policy while it plans the preview of one step.</summary>
internal sealed record PreviewContext
{
    /// <summary>Whether the result only informs, and leaves the plan and its digests as they are.</summary>
    public bool IsEstimate { get; init; }

    public required PlanningRequest Request { get; init; }

    /// <summary>The changes that run between the inspection and the step, on any target.</summary>
    public required IEnumerable<PlannedStep> EarlierChanges { get; init; }

    /// <summary>Returns whether the command, run as a read on the step's target, needs no approval.</summary>
    public required Func<StepCommand, bool> CanRead { get; init; }

    /// <summary>Returns whether an inspection may switch to these users on the hosts of a step.</summary>
    public required Func<PlannedStep, List<string>, UserSwitch> CheckUserSwitch { get; init; }

    public required Func<string, bool> IsCredentialFile { get; init; }

    /// <inheritdoc cref="UnnumberedPreview.CredentialFiles"/>
    public required ImmutableArray<string> CredentialFiles { get; init; }

    /// <summary>Whether the step is approved only after it has run.</summary>
    public bool IsApprovedLate { get; init; }

    /// <summary>Returns whether a step that does not run on hosts is known in full at its approval, runs once, and has no other preview.</summary>
    public bool CanBindSingleTarget(PlannedStep step, RunbookStep source) =>
        Request.CanBindPreview(source) && !IsApprovedLate && source.Wave is null
        && step.Copy is null or { IsImport: true }
        && step is { Preview: null, Undo: null, Loop: null, IsCleanup: false, Template: null or { Command: null, Cwd: null } };
}

internal enum UserSwitch
{
    Forbidden,
    Allowed,

    /// <summary>Only the requester's read grant allows it.</summary>
    Granted,
}
