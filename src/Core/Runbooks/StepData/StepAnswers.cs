using System.Text.RegularExpressions;
using Cavra.Actors.Runbooks.Inputs;
using Cavra.Actors.Sessions;
using Cavra.Actors.Wire;

namespace Cavra.Actors.Runbooks.StepData;

/// <summary>Validates answers to manual steps and converts them to outputs for later steps.</summary>
public static class StepAnswers
{
    /// <summary>The only answer to a question that defines no choices.</summary>
    public const string Done = "done";

    public static ImmutableArray<string> Of(StepQuestion question) => question.Answers.IsDefaultOrEmpty ? [Done] : question.Answers;

    /// <summary>
    /// Validates an answer and its values, and returns them as step outputs. If they are invalid, returns null and sets the refusal.
    /// </summary>
    /// <param name="answer">The chosen answer. It can be omitted if there is only one choice.</param>
    /// <param name="values">The entered values, by name.</param>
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

    /// <summary>
    /// Declares a question's answer and values as step outputs that later steps can refer to. Each output's pattern is used to decide
    /// whether it is injection-safe.
    /// </summary>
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
