using System.Text.Json.Serialization;

namespace Cavra.Actors.Sessions;

/// <summary>
/// A dry run that shows what a step would change. It first runs as a separate step so that approvers can see its result. It runs again just
/// before the real step, and a different result stops that step.
/// </summary>
/// <param name="Command">The preview command, with input values substituted.</param>
/// <param name="Ignore">Regular expressions for lines to exclude from the comparison, such as lines with timestamps.</param>
/// <param name="Found">
/// A reference in the form <c>steps.ID.NAME</c> to the preview step's output, which is the digest of the result that approvers saw.
/// </param>
[GenerateSerializer, Alias("cavra.planned-preview"), Immutable]
public sealed record PlannedPreview(StepCommand Command, ImmutableArray<string> Ignore, string Found)
{
    /// <summary>The prefix of the generated preview step's name.</summary>
    public const string StepNamePrefix = "What would change: ";

    /// <summary>Whether the preview is derived from the step's own command.</summary>
    [Id(105), JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)] public bool IsAuto { get; init; }

    /// <summary>The ID of the generated preview step.</summary>
    [JsonIgnore] public string PreviewStepId => Found.Split('.')[1];
}
