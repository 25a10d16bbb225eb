using System.Text.RegularExpressions;
using Cavra.Actors.Runbooks.Inputs;
using Cavra.Actors.Sessions;
using Cavra.Actors.Wire;

namespace Cavra.Actors.Runbooks.StepData;

/// <summary>What people may answer to a manual step, and what later steps get of it.</summary>
public static class StepAnswers
{
    /// <summary>The answer of a question that names none.</summary>
    public const string Done = "done";

    /// <summary>The answers to choose from.</summary>
    public static ImmutableArray<string> Of(StepQuestion question) => question.Answers.IsDefaultOrEmpty ? [Done] : question.Answers;

    /// <summary>What the step hands on; null with a refusal when the answer does not fit.</summary>
    /// <param name="question">The question.</param>
    /// <param name="answer">The answer; may be left out where there is only one.</param>
    /// <param name="values">Values by name.</param>
    /// <param name="refusal">What is wrong.</param>
    public static ImmutableArray<NamedValue>? Read(
        StepQuestion question, string? answer, ImmutableSortedDictionary<string, string> values, out Refusal? refusal)
    {
        var errors = ImmutableSortedDictionary.CreateBuilder<string, ImmutableArray<string>>(StringComparer.Ordinal);
        var choices = Of(question);
        answer ??= choices is [var only] ? only : null;
        if (answer is null || !choices.Contains(answer))
            errors["answer"] = [$"must be one of {string.Join(", ", choices)}."];
        foreach (var name in values.Keys.Where(n => question.Values.All(v => v.Name != n)))
            errors["values." + name] = ["is not a field of this manual step."];
        var found = ImmutableArray.CreateBuilder<NamedValue>();
        found.Add(new(StepQuestion.AnswerOutput, answer ?? ""));
        foreach (var asked in question.Values)
        {
            var given = values.GetValueOrDefault(asked.Name) ?? asked.Default;
            var problem = given is null ? (asked.Required ? "is required." : null) : InputValues.Problem(asked, given) ?? StepOutputReader.Problem(given);
            if (problem is not null)
                errors["values." + asked.Name] = [problem];
            else if (given is not null)
                found.Add(new(asked.Name, given));
        }

        refusal = errors.Count == 0 ? null : Refusal.Of(ApiError.AnswerInvalid, string.Join(' ', errors.Select(e => $"{e.Key} {e.Value[0]}"))) with
        {
            Errors = errors.ToImmutable(),
        };
        return refusal is null ? found.ToImmutable() : null;
    }

    /// <summary>The same as outputs of the step, so that later steps can name them. A pattern says what no value can become code of.</summary>
    internal static ImmutableArray<StepOutputRule> Outputs(StepQuestion question) =>
    [
        new(StepQuestion.AnswerOutput, null, null, OneOf(Of(question))),
        .. question.Values.Select(v => new StepOutputRule(v.Name, null, null, Pattern(v))),
    ];

    private static string? Pattern(InputDeclaration value) => value.Type switch
    {
        InputType.Integer => "-?[0-9]+",
        InputType.Boolean => "true|false",
        _ => value.Enum.IsEmpty ? value.Pattern : OneOf(value.Enum),
    };

    private static string OneOf(IEnumerable<string> texts) => string.Join('|', texts.Select(Regex.Escape));
}
