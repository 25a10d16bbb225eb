using System.Text.Json.Serialization;
using Cavra.Actors.Runbooks;

namespace Cavra.Actors.Sessions;

/// <summary>The question that a manual step asks.</summary>
[GenerateSerializer, Alias("cavra.step-question"), Immutable]
public sealed record StepQuestion
{
    /// <summary>The name of the step output that holds the selected entry of <see cref="Answers"/>.</summary>
    public const string AnswerOutputName = "answer";

    /// <summary>The instructions for the user, in Markdown.</summary>
    [Id(0)] public required string Text { get; init; }

    /// <summary>The possible answers. If the list is empty, the only answer is "done".</summary>
    [Id(1)] public ImmutableArray<string> Answers { get; init; } = [];

    /// <summary>The values that the user enters with the answer, for use in later steps.</summary>
    [Id(2)] public ImmutableArray<InputDeclaration> Values { get; init; } = [];

    /// <summary>The group or role that may answer; null allows any user who may operate runs.</summary>
    [Id(3), JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)] public string? By { get; init; }

    /// <summary>
    /// The number of seconds after which an unanswered question is treated as "could not be done"; null to wait indefinitely.
    /// </summary>
    [Id(4), JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)] public int? TimeoutSeconds { get; init; }

    /// <summary>
    /// Creates the placeholder command for a manual step. It runs <c>false</c>, so if it ever reached a worker it would fail instead of
    /// passing as answered.
    /// </summary>
    public static StepCommand CreatePlaceholderCommand(string text) => new() { Argv = ["false", text] };

    /// <summary>Converts a manual step's placeholder command to the form shown to users.</summary>
    public static StepCommand ToDisplayCommand(StepCommand placeholder) => new() { Argv = ["ask", placeholder.Argv[^1]] };
}
