using Cavra.Actors.Runbooks.Expressions;
using Cavra.Actors.Runbooks.Inputs;
using Cavra.Actors.Runbooks.Model;
using Cavra.Actors.Sessions;

namespace Cavra.Actors.Runbooks.StepData;

/// <summary>
/// Evaluates the parts of a step's condition and templates that are known at planning time, and defers the parts that depend on outputs of
/// earlier steps.
/// </summary>
internal sealed class DataPlanner(Runbook runbook, IReadOnlyDictionary<string, string> inputs)
{
    private static readonly Dictionary<string, IReadOnlyDictionary<string, object>> NoSteps = [];
    private readonly Dictionary<int, string> _problems = [];
    private readonly EvaluationBudget _budget = new();

    // Cache parsed conditions. A rolling update repeats them for every wave, and the budget reuses a result only for the same parsed
    // condition and inputs.
    private readonly Dictionary<string, StepCondition?> _conditions = new(StringComparer.Ordinal);
    private Dictionary<string, object>? _known;

    /// <summary>Maps each argument that depends on step outputs to the outputs that it needs.</summary>
    private readonly IReadOnlyDictionary<string, ImmutableArray<string>> _found = FoundArguments.Needs(runbook.Arguments);

    private readonly ImmutableArray<InputDeclaration> _declared = runbook.Declared();

    /// <summary>The errors for conditions that could not be evaluated, by step number.</summary>
    public IReadOnlyDictionary<int, string> Problems => _problems;

    /// <summary>
    /// Returns the reason that the step is skipped, if that is already known, and a template for the parts that must be resolved at run
    /// time.
    /// </summary>
    public (string? Omitted, StepTemplate? Template) Plan(int number, RunbookStep step)
    {
        var condition = step.When is { } when ? ParseCondition(when) : null;
        var needsFound = condition?.Needs.Any(n => _found.ContainsKey(InputOf(n))) == true;
        // Do not evaluate `has()` on a deferred argument now: it is absent during planning but will be present at run time.
        if (condition is not null && !(needsFound && step.When!.Contains("has", StringComparison.Ordinal)))
        {
            _known ??= _declared.Where(i => !_found.ContainsKey(i.Name)).ToDictionary(i => i.Name, Typed, StringComparer.Ordinal);
            var wasExceeded = _budget.IsExceeded;
            var holds = condition.Holds(_known, NoSteps, out var problem, _budget);
            var isUndecidable = _budget.IsExceeded || (holds is null && !condition.NeedsSteps && !needsFound);
            if (isUndecidable && !wasExceeded)
                _problems[number] = StepCondition.HostNames(step.When!).FirstOrDefault() is { } host
                    ? $"{host} refers to the current host of a rolling update and is only valid in its nested `steps`. Elsewhere, select hosts with "
                        + "`hosts`, for example hosts: 'role=web, site=fra'."
                    : problem!;
            // A condition that depends on step outputs is false here only if those outputs cannot change the result.
            if (isUndecidable || holds == false)
                return ($"its condition is false: {step.When}", null);
        }

        var isLate = needsFound || condition is { NeedsSteps: true };
        var ofCommand = Needs(step.Command).ToList();
        var ofRollback = step.Rollback is { } rollback ? Needs(rollback.Command).ToList() : [];
        // The preview result is approved together with the step, and is not known until the preview step has run.
        ImmutableArray<string> ofPreview = step.Preview?.Found is { } found ? [found] : [];
        var isFilled = ofCommand.Count + ofRollback.Count + ofPreview.Length > 0;
        if (!isFilled && !isLate)
            return (null, null);
        var arguments = Arguments(step, needsFound ? condition!.Needs : []);
        return (
            null,
            new StepTemplate
            {
                Command = ofCommand.Count > 0 ? step.Command : null,
                Rollback = ofRollback.Count > 0 ? step.Rollback!.Command : null,
                When = isLate ? step.When : null,
                Inputs = Used(isFilled ? step : null, arguments),
                WhenInputs = isLate
                    ?
                    [
                        .. _declared
                            .Where(i => condition!.Needs.Contains("inputs." + i.Name) && !_found.ContainsKey(i.Name))
                            .Select(i => new NamedValue(i.Name, JsonSerializer.Serialize(Typed(i)))),
                    ]
                    : default,
                Needs = [.. ofCommand.Union(ofRollback, StringComparer.Ordinal).Except(Own(step), StringComparer.Ordinal).Union(ofPreview)],
                Arguments = arguments.IsEmpty ? default : arguments,
            }
        );
    }

    private StepCondition? ParseCondition(string when) =>
        _conditions.TryGetValue(when, out var parsed) ? parsed : _conditions[when] = StepCondition.Parse(when, out _, out _);

    private static IEnumerable<string> Own(RunbookStep step) => step.Rollback is { } undo ? StepTemplates.OwnNeeds(step.StepId, undo.Command) : [];

    /// <summary>Returns the step outputs that a command needs, directly or through arguments.</summary>
    private IEnumerable<string> Needs(StepCommand command) =>
        InputTemplate.Names(command.Argv)
            .SelectMany(n => StepTemplates.IsOfStep(n) ? [n] : _found.GetValueOrDefault(n, []))
            .Distinct(StringComparer.Ordinal);

    /// <summary>Returns the deferred arguments that the step reads, including those that they depend on.</summary>
    private ImmutableArray<InputDeclaration> Arguments(RunbookStep step, ImmutableArray<string> ofCondition)
    {
        if (_found.Count == 0)
            return [];
        var read = InputTemplate.Names(Texts(step)).Concat(ofCondition.Select(InputOf)).ToHashSet(StringComparer.Ordinal);
        var arguments = new List<InputDeclaration>();
        // An argument is declared after the arguments that it refers to, so one reverse pass finds all dependencies.
        foreach (var argument in runbook.Arguments.Reverse().Where(a => _found.ContainsKey(a.Name) && read.Contains(a.Name)))
        {
            arguments.Add(argument);
            read.UnionWith(InputTemplate.Names(ArgumentValues.Written(argument)));
        }

        return [.. Enumerable.Reverse(arguments)];
    }

    private ImmutableArray<NamedValue> Used(RunbookStep? step, ImmutableArray<InputDeclaration> arguments)
    {
        var names = InputTemplate.Names((step is null ? [] : Texts(step)).Concat(arguments.SelectMany(a => ArgumentValues.Written(a))));
        return
        [
            .. names.Where(n => !_found.ContainsKey(n)).SelectMany(n => ListInputs.NamesOf(n, inputs)).Select(n => new NamedValue(n, inputs[n])),
        ];
    }

    private static IEnumerable<string> Texts(RunbookStep step) => step.Command.Argv.Concat(step.Rollback?.Command.Argv ?? []);

    private static string InputOf(string need) => need.StartsWith("inputs.", StringComparison.Ordinal) ? need["inputs.".Length..] : "";

    private object Typed(InputDeclaration input) => FoundArguments.Typed(input.Type, inputs[input.Name]);
}
