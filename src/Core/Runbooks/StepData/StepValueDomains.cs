using Cavra.Actors.Runbooks.Expressions;
using Cavra.Actors.Runbooks.Model;
using Cavra.Actors.Sessions;
using Cavra.Actors.Wire;

namespace Cavra.Actors.Runbooks.StepData;

/// <summary>The values that the names in a step's condition can have.</summary>
public static class StepValueDomains
{
    private static readonly ValueDomain States = ValueDomain.CreateChoice(Enum.GetValues<StepState>().Select(state => state.WireName()));

    /// <summary>Lists the conditions of a runbook that can never be true, each with the path of its field.</summary>
    public static IEnumerable<(string Path, string Problem)> ListImpossibleConditions(Runbook runbook) =>
        from phase in new (string Name, ImmutableArray<RunbookStep> Steps)[]
        {
            ("prechecks", runbook.Prechecks), ("steps", runbook.Steps), ("postchecks", runbook.Postchecks),
        }
        from step in phase.Steps.Index()
        where step.Item.When is not null
        let problem = StepCondition.Parse(step.Item.When!, out _, out _)?.FindImpossiblePart(name => FindDomain(runbook, name))
        where problem is not null
        select ((step.Item.Path ?? $"{phase.Name}[{step.Index}]") + ".when", problem);

    /// <summary>Returns the values of a name such as <c>steps.decide.answer</c> or <c>inputs.mode</c>; null when they are not known.</summary>
    internal static ValueDomain? FindDomain(Runbook runbook, string name)
    {
        if (name.Split('.') is ["inputs", var inputName])
            return runbook.Inputs.FirstOrDefault(input => input.Name == inputName) is { } input ? GetInputDomain(input) : null;
        if (name.Split('.') is not ["steps", var id, var output])
            return null;
        // Steps of different groups may share an id.
        var steps = runbook.Numbered().Select(s => s.Step).Where(step => step.StepId == id).ToList();
        return steps.Count == 0 || steps.Exists(step => step.Use is not null) ? null : output switch
        {
            "state" => States,
            "exit_code" => ValueDomain.Number,
            _ => steps.ConvertAll(step => ListChoices(step, output)) is var choices && choices.TrueForAll(c => !c.IsEmpty)
                ? ValueDomain.CreateChoice(choices.SelectMany(c => c).Distinct(StringComparer.Ordinal))
                : ValueDomain.Text,
        };
    }

    /// <summary>Lists the texts that a person can choose for an output; empty when any text is possible.</summary>
    private static ImmutableArray<string> ListChoices(RunbookStep step, string output)
    {
        if (step.Ask is not { } question)
            return [];
        return output == StepQuestion.AnswerOutput ? StepAnswers.Of(question) : question.Values.FirstOrDefault(v => v.Name == output) switch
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
