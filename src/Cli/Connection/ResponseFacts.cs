using Cavra.Actors.Cli.Terminal;
using Cavra.Actors.Runbooks.Databases;
using Cavra.Actors.Sessions;
using Cavra.Actors.Wire;
using Models = Cavra.Actors.Client.Models;

namespace Cavra.Actors.Cli.Connection;

/// <summary>Reads facts from a response's fields, or from <see cref="PhraseFallback"/> if the server is too old to send them.</summary>
internal static class ResponseFacts
{
    internal static StepEffect ReadEffect(this Models.PreviewStep step)
    {
        if (step.Effect is { Exists: true } effect)
        {
            return new(
                Parse(effect.Action, EffectAction.Unknown),
                Parse(effect.Reversal, Reversal.Unknown),
                Parse(effect.Preview, PreviewCoverage.Unknown),
                [.. effect.Users])
            {
                DestroysData = effect.DestroysData,
            };
        }

        bool? isAutomatic = step.Rollback.Exists ? step.Rollback.Automatic : null;
        ImmutableArray<NamedValue> fields = [.. step.Fields.Select(field => new NamedValue(field.Name, field.Value))];
        return PhraseFallback.InferEffect(step.ReadOnly, step.Irreversible, isAutomatic, fields);
    }

    internal static RefusalCause ReadCause(this Models.Problem problem)
    {
        if (problem.Cause is { Exists: true } cause)
        {
            return new(cause.Kind)
            {
                Names = [.. cause.Names],
                Environments = [.. cause.Environments],
                Suggestion = NullIfEmpty(cause.Suggestion),
                Profile = NullIfEmpty(cause.Profile),
                Reason = NullIfEmpty(cause.Reason),
            };
        }

        var errors = problem.Errors.ToDictionary(error => error.Key, error => error.Value.ToText());
        var message = string.Join('\n', [problem.Detail, .. problem.Rules.Select(rule => rule.Reason), .. errors.Values]);
        return PhraseFallback.InferCause(problem.Code, message, errors);
    }

    /// <summary>Returns whether Cavra added the step to preview or check a later one.</summary>
    internal static bool IsGenerated(this Models.StepView step) => IsGenerated(step.ServesStep, step.Name, step.Command.Text);

    /// <inheritdoc cref="IsGenerated(Models.StepView)"/>
    internal static bool IsGenerated(this Models.PreviewStep step) => IsGenerated(step.ServesStep, step.Name, step.Command.Text);

    /// <summary>Returns whether people know the run's steps by their numbers. An earlier server labels no step.</summary>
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

    /// <summary>An estimate has no rows, and the approval does not hold the step to it.</summary>
    internal static bool IsEstimate(this Models.ApprovalItem request, Models.StepFinding preview) =>
        preview.IsEstimate || request.Steps.Any(step => step.StepNumber == preview.StepNumber && step.Inspection.IsEstimate);

    internal static bool IsWaitingForLock(this Models.SessionView run) => run.WaitsForLock || PhraseFallback.IsLockWait(run.Detail);

    private static bool IsGenerated(long? servedStep, string name, string command) =>
        servedStep is not null || PhraseFallback.IsPreviewStepName(name) || command == SqlScript.PrecheckCommand;

    private static string? NullIfEmpty(string text) => text.Length > 0 ? text : null;

    // A newer server can send a value that this release does not know.
    private static T Parse<T>(string name, T unknown)
        where T : struct, Enum => WireNames<T>.TryParse(name, out var value) ? value : unknown;
}
