using System.Text.Json.Serialization;
using Cavra.Actors.Runbooks;

namespace Cavra.Actors.Sessions;

/// <summary>What a manual step asks people.</summary>
[GenerateSerializer, Alias("cavra.step-question"), Immutable]
public sealed record StepQuestion
{
    /// <summary>The output that holds which of <see cref="Answers"/> was given.</summary>
    public const string AnswerOutput = "answer";

    /// <summary>What to look at or do, in Markdown.</summary>
    [Id(0)] public required string Text { get; init; }

    /// <summary>The answers to choose from; without any, "done" is the only one.</summary>
    [Id(1)] public ImmutableArray<string> Answers { get; init; } = [];

    /// <summary>Values that the answer has, for later steps.</summary>
    [Id(2)] public ImmutableArray<InputDeclaration> Values { get; init; } = [];

    /// <summary>The group or role that answers; null for everybody who may operate runs.</summary>
    [Id(3), JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)] public string? By { get; init; }

    /// <summary>Seconds after which nobody's answer counts as "could not"; null when it waits.</summary>
    [Id(4), JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)] public int? TimeoutSeconds { get; init; }

    /// <summary>What holds a question's place among commands: were it ever given to a worker, it would fail and not pass for answered.</summary>
    public static StepCommand Held(string text) => new() { Argv = ["false", text] };

    /// <summary>The same as people see it.</summary>
    public static StepCommand Shown(StepCommand held) => new() { Argv = ["ask", held.Argv[^1]] };
}
