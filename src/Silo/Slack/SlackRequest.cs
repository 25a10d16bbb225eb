using Cavra.Actors.Application.Notifications;
using Cavra.Actors.Approvals;
using Cavra.Actors.Policy.Plans.Decisions;
using Cavra.Actors.Runbooks.Approvals;
using Cavra.Actors.Sessions;
using Cavra.Actors.Wire;

namespace Cavra.Actors.Silo.Slack;

/// <summary>An approval request, and how much of it a channel may show.</summary>
internal sealed record SlackRequest(ApprovalItem Item, SessionView Run)
{
    public required bool IsVisible { get; init; }

    public required bool ShowsDetails { get; init; }

    public required bool IsVotingEnabled { get; init; }

    /// <summary>The run's steps that may write to private files.</summary>
    public required ImmutableHashSet<int> PrivateSteps { get; init; }

    public bool HasPrivateStep => PrivateSteps.Overlaps(Item.StepNumbers.Concat(Previews.Select(preview => preview.StepNumber)));

    public IEnumerable<StepFinding> Previews => Item.Findings?.Previews ?? [];

    /// <summary>Returns why the request must be decided in the console, or null.</summary>
    /// <param name="isMessageWhole">Whether the message has all of the text that was added to it.</param>
    public string? FindVotingObstacle(bool isMessageWhole)
    {
        if (Run.EnvironmentProfile == EnvironmentProfile.ProdCritical) return "it runs in prod-critical";
        if (QuorumExpression.Parse(Item.Quorum).Alternatives.Any(clauses => clauses.Sum(clause => clause.Count) > 1)) return "it needs two people";
        if (Item.GrantScope is not null) return "it approves later runs";
        if (!ShowsDetails) return "this channel does not show its details";
        if (Item.Steps.Any(step => step.Connector == "database")) return "it concerns database rows";
        if (HasPrivateDiff()) return "its change may be private";
        var isShortened = !isMessageWhole || Item.Findings is { HasMorePreviews: true }
            || Previews.Any(preview => preview.HasMore || PhraseFallback.OmitsContent(preview.Output));
        return isShortened || Item.Steps.IsEmpty || Item.Steps.Any(HasMoreToShow) ? "this message does not show its whole effect" : null;
    }

    private static bool HasMoreToShow(ApprovalStep step) =>
        step is { Effect.Preview: PreviewCoverage.Incomplete } or { Files.IsDefaultOrEmpty: false }
        || (!step.Fields.IsDefault && step.Fields.Any(field => field.Name is PlannedProbe.Field or RepeatedStepMerger.OmittedVariantsField));

    private bool HasPrivateDiff() =>
        HasPrivateStep
        || Item.Steps.Any(step => step.Inspection is { HasPrivateDiff: true })
        || Item.Commands.Any(command => PrivateDiffFilter.IsPrivateEdit(command.ToString()));
}
