using System.Text.RegularExpressions;
using Cavra.Actors.Runbooks.Inputs;
using Cavra.Actors.Sessions;
using Cavra.Actors.Wire;

namespace Cavra.Actors.Runbooks.StepData;

/// <summary>Validates answers to manual steps and converts them to outputs for later steps.</summary>
public static class ManualStepAnswerValidator
{
    /// <summary>The only answer to a question that defines no choices.</summary>
    public const string DefaultAnswer = "done";

    public static ImmutableArray<string> GetAllowedAnswers(StepQuestion question) =>
        question.Answers.IsDefaultOrEmpty ? [DefaultAnswer] : question.Answers;

    /// <summary>
    /// Validates an answer and its values, and returns them as step outputs. If they are invalid, returns null and sets the refusal.
    /// </summary>
    /// <param name="answer">The chosen answer. It can be omitted if there is only one choice.</param>
    /// <param name="values">The entered values, by name.</param>
    public static ImmutableArray<NamedValue>? ValidateAnswer(
        StepQuestion question, string? answer, ImmutableSortedDictionary<string, string> values, out Refusal? refusal)
    {
        var errors = ImmutableSortedDictionary.CreateBuilder<string, ImmutableArray<string>>(StringComparer.Ordinal);
        var choices = GetAllowedAnswers(question);
        answer ??= choices is [var only] ? only : null;
        if (answer is null || !choices.Contains(answer))
            errors["answer"] = [$"must be one of {string.Join(", ", choices)}."];
        foreach (var name in values.Keys.Where(n => question.Values.All(v => v.Name != n)))
            errors["values." + name] = ["is not a field of this manual step."];
        var outputs = ImmutableArray.CreateBuilder<NamedValue>();
        outputs.Add(new(StepQuestion.AnswerOutputName, answer ?? ""));
        foreach (var declaration in question.Values)
        {
            var value = values.GetValueOrDefault(declaration.Name) ?? declaration.Default;
            var problem = value is null
                ? (declaration.Required ? "is required." : null)
                : InputValueValidator.ValidateValue(declaration, value) ?? StepOutputReader.ValidateValue(value);
            if (problem is not null)
                errors["values." + declaration.Name] = [problem];
            else if (value is not null)
                outputs.Add(new(declaration.Name, value));
        }

        refusal = errors.Count == 0
            ? null
            : Refusal.Create(ApiError.AnswerInvalid, string.Join(' ', errors.Select(e => $"{e.Key} {e.Value[0]}"))) with
            {
                Errors = errors.ToImmutable(),
            };
        return refusal is null ? outputs.ToImmutable() : null;
    }

    /// <summary>
    /// Declares a question's answer and values as step outputs that later steps can refer to. Each output's pattern is used to decide
    /// whether it is injection-safe.
    /// </summary>
    internal static ImmutableArray<StepOutputRule> CreateOutputRules(StepQuestion question) =>
    [
        new(StepQuestion.AnswerOutputName, null, null, BuildAlternationPattern(GetAllowedAnswers(question))),
        .. question.Values.Select(v => new StepOutputRule(v.Name, null, null, GetValuePattern(v))),
    ];

    private static string? GetValuePattern(InputDeclaration value) => value.Type switch
    {
        InputType.Integer => "-?[0-9]+",
        InputType.Boolean => "true|false",
        _ => value.Enum.IsEmpty ? value.Pattern : BuildAlternationPattern(value.Enum),
    };

    private static string BuildAlternationPattern(IEnumerable<string> texts) => string.Join('|', texts.Select(Regex.Escape));
}
