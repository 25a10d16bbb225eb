using Cavra.Actors.Runbooks.Expressions;
using Cavra.Actors.Runbooks.Model;
using Cavra.Actors.Sessions;
using Cavra.Actors.Wire;

namespace Cavra.Actors.Runbooks.StepData;

/// <summary>Determines the possible values of the names in a step's condition, in order to detect conditions that can never be true.</summary>
public static class StepConditionDomainResolver
{
    private static readonly ValueDomain States = ValueDomain.CreateChoice(Enum.GetValues<StepState>().Select(state => state.ToWireName()));

    /// <summary>Returns the field path and error message of each condition in the runbook that can never be true.</summary>
    public static IEnumerable<(string Path, string Problem)> ListImpossibleConditions(Runbook runbook) =>
        from phase in new (string Name, ImmutableArray<RunbookStep> Steps)[]
        {
            ("prechecks", runbook.Prechecks), ("steps", runbook.Steps), ("postchecks", runbook.Postchecks),
        }
        from step in phase.Steps.Index()
        where step.Item.When is not null
        let problem = StepCondition.Parse(step.Item.When!, out _, out _)?.FindImpossiblePart(name => FindDomain(runbook, name))
        where problem is not null
        select ((step.Item.SourcePath ?? $"{phase.Name}[{step.Index}]") + ".when", problem);

    /// <summary>
    /// Returns the possible values of a name such as <c>steps.decide.answer</c> or <c>inputs.mode</c>, or null if they are unknown.
    /// </summary>
    internal static ValueDomain? FindDomain(Runbook runbook, string name)
    {
        if (name.Split('.') is ["inputs", var inputName])
            return runbook.Inputs.FirstOrDefault(input => input.Name == inputName) is { } input ? GetInputDomain(input) : null;
        if (name.Split('.') is not ["steps", var id, var output])
            return null;
        // Several steps can match, because steps in different rolling updates may share an ID.
        var steps = runbook.EnumerateAllSteps().Select(s => s.Step).Where(step => step.StepId == id).ToList();
        return steps.Count == 0 || steps.Exists(step => step.Use is not null) ? null : output switch
        {
            "state" => States,
            "exit_code" => ValueDomain.Number,
            _ => steps.ConvertAll(step => ListChoices(step, output)) is var choices && choices.TrueForAll(c => !c.IsEmpty)
                ? ValueDomain.CreateChoice(choices.SelectMany(c => c).Distinct(StringComparer.Ordinal))
                : ValueDomain.Text,
        };
    }

    /// <summary>Returns the values that a person can choose for a manual step's output, or an empty array if any text is allowed.</summary>
    private static ImmutableArray<string> ListChoices(RunbookStep step, string output)
    {
        if (step.Ask is not { } question)
            return [];
        return output == StepQuestion.AnswerOutputName
            ? ManualStepAnswerValidator.GetAllowedAnswers(question)
            : question.Values.FirstOrDefault(v => v.Name == output) switch
            {
                { Type: InputType.Boolean } => ["true", "false"],
                { Type: InputType.String } value => value.Enum,
                _ => [],
            };
    }

    private static ValueDomain? GetInputDomain(InputDeclaration input)
    {
        var domain = input switch
        {
            { Type: InputType.Boolean } => ValueDomain.Boolean,
            { Type: InputType.String, Enum.IsEmpty: false } => ValueDomain.CreateChoice(input.Enum),
            { Type: InputType.String } => ValueDomain.Text,
            { Type: InputType.Integer or InputType.Number, Enum.IsEmpty: false } => ValueDomain.CreateChoice([.. input.Enum.Select(ParseNumber)]),
            { Type: InputType.Integer or InputType.Number } => ValueDomain.Number,
            _ => null,
        };
        return input is { Required: false, Default: null } && domain != ValueDomain.Text ? domain?.AllowEmpty() : domain;
    }

    private static object ParseNumber(string text) => double.TryParse(text, CultureInfo.InvariantCulture, out var number) ? number : text;
}
