using System.Text.RegularExpressions;

namespace Cavra.Actors.SystemTests.Approvals;

/// <summary>What becomes of a step's changes.</summary>
internal enum Fate
{
    Reverted,
    Stays,
    Either,
}

/// <summary>What an approval says that the failure of one step does. It also reads the sentences of release 1.2.0.</summary>
internal sealed partial class FailureStatement
{
    private static readonly string[] Ordinals = ["first", "second", "third", "fourth", "fifth", "sixth", "seventh", "eighth"];

    private readonly int _count;

    /// <param name="position">The index of the failed step among <paramref name="count"/> steps.</param>
    internal FailureStatement(string text, int position, int count)
    {
        _count = count;
        var sentence = SentenceRegex().Matches(text)
            .FirstOrDefault(match => !match.Groups["steps"].Success || Names(match.Groups["steps"].Value, position));
        Action = sentence.ShouldNotBeNull($"the approval does not say what a failure of step {position + 1} does").Groups["action"].Value;
    }

    internal string Action { get; }

    internal string State => Action.Contains("pauses", StringComparison.Ordinal) ? "paused" : "failed";

    /// <param name="steps">The steps up to the failed one.</param>
    internal List<Fate> ListFates(List<StepClaims> steps)
    {
        var positions = Enumerable.Range(0, steps.Count).ToList();
        var named = positions.FindAll(position => Names(Action, position));
        var kept = Action switch
        {
            "ends the run and keeps the changes" or "pauses the run and keeps the changes" => positions,
            "rolls back the changes" => [],
            "rolls back only to the last irreversible change, and pauses there" => positions[..(steps.FindLastIndex(step => step.HasNoUndo) + 1)],
            _ when Action.StartsWith("rolls back the changes, except those of ", StringComparison.Ordinal) => named,
            _ when Action.EndsWith(", keeps that and the earlier changes, and pauses there", StringComparison.Ordinal)
                => positions[..(named[^1] + 1)],
            _ => throw new InvalidOperationException($"unknown statement: {Action}"),
        };
        return positions.ConvertAll(position => kept.Contains(position) ? Fate.Stays : Fate.Reverted);
    }

    [GeneratedRegex(@"A failure (of (?<steps>[^.]*?) )?(?<action>(ends|pauses|rolls) [^.]*)\.", RegexOptions.ExplicitCapture, 60_000)]
    private static partial Regex SentenceRegex();

    private bool Names(string text, int position) => text.Split(' ', ',').Contains(position == _count - 1 ? "last" : Ordinals[position]);
}
