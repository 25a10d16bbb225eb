using Cavra.Actors.Sessions;
using Cavra.Actors.Wire;
using Models = Cavra.Actors.Client.Models;

namespace Cavra.Actors.Cli.Connection;

/// <summary>Reads facts from a response's fields.</summary>
internal static class ResponseFacts
{
    internal static StepEffect ReadEffect(this Models.PreviewStep step) => new(
        Parse(step.Effect.Action, EffectAction.Unknown),
        Parse(step.Effect.Reversal, Reversal.Unknown),
        Parse(step.Effect.Preview, PreviewCoverage.Unknown),
        [.. step.Effect.Users])
    {
        DestroysData = step.Effect.DestroysData,
    };

    internal static RefusalCause ReadCause(this Models.Problem problem) => new(NullIfEmpty(problem.Cause.Kind) ?? CauseKinds.Unknown)
    {
        Names = [.. problem.Cause.Names],
        Environments = [.. problem.Cause.Environments],
        Suggestion = NullIfEmpty(problem.Cause.Suggestion),
        Profile = NullIfEmpty(problem.Cause.Profile),
        Reason = NullIfEmpty(problem.Cause.Reason),
    };

    /// <summary>Returns whether Cavra added the step to preview or check a later one.</summary>
    internal static bool IsGenerated(this Models.StepView step) => step.ServesStep is not null;

    /// <inheritdoc cref="IsGenerated(Models.StepView)"/>
    internal static bool IsGenerated(this Models.PreviewStep step) => step.ServesStep is not null;

    /// <summary>Returns whether people know the run's steps by their numbers.</summary>
    internal static bool IsNumbered(this Models.SessionView run) => run.Steps.All(step => step.Label.Length == 0);

    /// <inheritdoc cref="IsNumbered(Models.SessionView)"/>
    internal static bool IsNumbered(this Models.ApprovalItem approval) => approval.Steps.All(step => step.Label.Length == 0);

    /// <summary>Returns the number of a person's own steps in each state.</summary>
    internal static IReadOnlyList<Models.StepsInState> ReadOwnTotals(this Models.RunSummary summary) =>
        summary.WithoutPreviews.Count > 0 ? summary.WithoutPreviews : summary.StepStates;

    /// <summary>Splits the findings into previews, in step order, and the output of other steps, most recent first.</summary>
    internal static (List<Models.StepFinding> Previews, List<Models.StepFinding> Others) Split(this Models.ApprovalFindings findings)
    {
        var groups = findings.Steps.ToLookup(step => step.IsPreview);
        return ([.. groups[true].Reverse()], [.. groups[false]]);
    }

    /// <summary>The approval does not hold a step to an estimate.</summary>
    internal static bool IsEstimate(this Models.ApprovalItem request, Models.StepFinding preview) =>
        preview.IsEstimate || request.Steps.Any(step => step.StepNumber == preview.StepNumber && step.Inspection.IsEstimate);

    /// <summary>Returns whether a preview can have stored rows. One without a step number may only have checked its SQL.</summary>
    internal static bool MayHaveRows(this Models.ApprovalItem request, Models.StepFinding preview)
    {
        var owners = request.Steps.Where(step => step.StepNumber == preview.StepNumber && step.Inspection.Exists);
        return owners.All(step => step.Connector == "database" && (step.Effect.Preview != "none" || step.Inspection.IsCompleteEstimate));
    }

    private static string? NullIfEmpty(string text) => text.Length > 0 ? text : null;

    // A newer server can send a value that this release does not know.
    private static T Parse<T>(string name, T unknown)
        where T : struct, Enum => WireNames<T>.TryParse(name, out var value) ? value : unknown;
}
