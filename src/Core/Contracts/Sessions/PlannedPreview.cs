using System.Text.Json.Serialization;

namespace Cavra.Actors.Sessions;

/// <summary>
/// What shows beforehand what a step would do. It ran as a step before this one, people decided with its result in sight, and right before the step
/// it runs again: another result stops the step.
/// </summary>
/// <param name="Command">What runs, inputs in place.</param>
/// <param name="Ignore">Expressions for lines that do not count, such as those with times.</param>
/// <param name="Found">The output of the step before, <c>steps.ID.NAME</c>: the digest of the result that people saw.</param>
[GenerateSerializer, Alias("cavra.planned-preview"), Immutable]
public sealed record PlannedPreview(StepCommand Command, ImmutableArray<string> Ignore, string Found)
{
    /// <summary>How the name of the step before begins.</summary>
    public const string StepName = "What would change: ";

    /// <summary>The id of the step before.</summary>
    [JsonIgnore] public string FoundBy => Found.Split('.')[1];
}
