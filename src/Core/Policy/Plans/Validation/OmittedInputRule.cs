using Cavra.Actors.Runbooks;
using Cavra.Actors.Runbooks.Inputs;
using Cavra.Actors.Runbooks.Model;
using Cavra.Actors.Sessions;
using Cavra.Actors.Wire;

namespace Cavra.Actors.Policy.Plans.Validation;

/// <summary>Refuses a run in which a change would use an omitted input as an empty string or as <c>NULL</c>.</summary>
public static class OmittedInputRule
{
    /// <summary>Lists the inputs for which this rule has refused a plan.</summary>
    /// <param name="given">The inputs that the real request will have, even if the plan lacked them.</param>
    public static IEnumerable<(string Name, string Problem)> ListRefusedInputs(
        Runbook runbook, IEnumerable<Refusal> problems, IEnumerable<string> given) =>
        from input in runbook.GetAllInputDeclarations().ExceptBy(given, input => input.Name, StringComparer.Ordinal)
        where input is { Required: false, Default: null }
        from problem in problems
        where problem.Code == ApiError.InputsInvalid
        from message in problem.Errors.GetValueOrDefault("inputs." + input.Name, [])
        select (input.Name, message);

    /// <param name="steps">The planned steps, in the order of the runbook's.</param>
    internal static Refusal? FindRefusal(Runbook runbook, InputValidationResult inputs, IEnumerable<PlannedStep> steps)
    {
        var finder = new OmittedInputFinder(runbook, inputs);
        if (!finder.HasOmittedInputs)
            return null;
        var problems = inputs.Problems;
        var usedByStep = new Dictionary<int, InputDeclaration[]>();
        foreach (var (planned, (_, step)) in steps.Zip(runbook.EnumerateAllSteps()).Where(pair => pair.First is { Omitted: null, Ask: null }))
        {
            // A shell variable can carry the value from an earlier block.
            var inherited = (planned.Terminal?.Sources ?? []).SelectMany(number => usedByStep.GetValueOrDefault(number, []));
            var used = usedByStep[planned.Number] = [.. finder.Find(step).Concat(inherited).DistinctBy(input => input.Name)];
            if (!planned.IsChange || step.IsPreview)
                continue;
            foreach (var input in used.Where(input => !problems.ContainsKey(input.Name)))
                problems = problems.Add(input.Name, [Describe(input, planned, isArgument: !inputs.Omitted.Contains(input.Name))]);
        }

        var refused = inputs with { Problems = problems, Missing = [.. inputs.Omitted.Where(problems.ContainsKey)] };
        return problems.IsEmpty ? null : PlanValidator.CreateInvalidInputsRefusal(refused);
    }

    private static string Describe(InputDeclaration input, PlannedStep step, bool isArgument) => isArgument
        ? $"has no value, but the step '{step.Name}' makes a change with it. Pass {input.Description} in `with`, or give it `required: false` there."
        : $"needs a value, because the step '{step.Name}' makes a change with it. If it can be empty, give it `required: false` in the runbook.";
}
