using Cavra.Actors.Runbooks.Inputs;
using Cavra.Actors.Sessions;

namespace Cavra.Actors.Runbooks.StepData;

/// <summary>
/// Resolves the arguments of used runbooks whose values come from outputs of earlier steps. Each is resolved once those steps have run, and
/// validated against its input declaration before the dependent step is evaluated for approval.
/// </summary>
public static class DeferredArgumentResolver
{
    /// <summary>Maps each argument that depends on step outputs to the <c>steps.ID.NAME</c> references that it needs.</summary>
    /// <param name="arguments">The arguments, each after those that it refers to.</param>
    internal static IReadOnlyDictionary<string, ImmutableArray<string>> MapOutputDependencies(ImmutableArray<InputDeclaration> arguments)
    {
        var dependencies = new Dictionary<string, ImmutableArray<string>>(StringComparer.Ordinal);
        foreach (var argument in arguments.IsDefault ? [] : arguments)
        {
            var outputs = InputTemplateParser.GetReferencedNames(RunbookArgumentResolver.GetRawValues(argument))
                .SelectMany(n => StepOutputSubstitution.IsStepOutputReference(n) ? [n] : dependencies.GetValueOrDefault(n, []))
                .Distinct(StringComparer.Ordinal)
                .ToImmutableArray();
            if (!outputs.IsEmpty)
                dependencies[argument.Name] = outputs;
        }

        return dependencies;
    }

    /// <summary>Returns the step outputs that a template's arguments depend on.</summary>
    public static IEnumerable<string> GetRequiredOutputs(StepTemplate template) =>
        MapOutputDependencies(template.Arguments).SelectMany(n => n.Value).Distinct(StringComparer.Ordinal);

    /// <summary>Resolves a template's arguments from the given values and adds them to that dictionary, without validation.</summary>
    internal static void AddResolvedArguments(StepTemplate template, Dictionary<string, string> values)
    {
        var resolver = new RunbookArgumentResolver(values, ImmutableSortedDictionary.CreateBuilder<string, ImmutableArray<string>>());
        foreach (var argument in GetResolvableArguments(template, values))
            resolver.ResolveArgument(argument, validate: false);
    }

    /// <summary>Returns an error message if a step output is invalid for the input that receives it, or null.</summary>
    /// <param name="template">The unresolved parts of the step.</param>
    /// <param name="values">The outputs of earlier steps.</param>
    /// <param name="hosts">The per-host outputs of earlier steps.</param>
    public static string? ValidateArguments(StepTemplate template, ImmutableArray<NamedValue> values, ImmutableArray<HostValues> hosts)
    {
        if (template.Arguments.IsDefaultOrEmpty)
            return null;
        ImmutableArray<NamedValue> outputs = values.IsDefault ? [] : values;
        return hosts.IsDefaultOrEmpty
            ? ResolveAndValidate(template, outputs).Problem
            : hosts
                .Select(h => ResolveAndValidate(template, outputs.AddRange(h.Values)).Problem is { } problem ? $"on {h.Host}, {problem}" : null)
                .FirstOrDefault(p => p is not null);
    }

    /// <summary>
    /// Returns the typed arguments that a condition can read, which are those whose outputs are available. Returns none if any value is
    /// invalid.
    /// </summary>
    /// <param name="template">The unresolved parts of the step.</param>
    /// <param name="outputs">The outputs of earlier steps.</param>
    /// <param name="problem">The validation error, or null.</param>
    public static IEnumerable<KeyValuePair<string, object>> GetConditionInputs(
        StepTemplate template, ImmutableArray<NamedValue> outputs, out string? problem)
    {
        problem = null;
        if (template.Arguments.IsDefaultOrEmpty)
            return [];
        (var values, problem) = ResolveAndValidate(template, outputs);
        return problem is null
            ? GetResolvableArguments(template, values).Select(a => KeyValuePair.Create(a.Name, ToTypedValue(a.Type, values[a.Name])))
            : [];
    }

    /// <summary>Converts an input's string value to the type that conditions compare.</summary>
    internal static object ToTypedValue(InputType type, string text) => (type, text) switch
    {
        (InputType.Integer, { Length: > 0 }) => long.Parse(text, CultureInfo.InvariantCulture),
        (InputType.Number, { Length: > 0 }) => double.Parse(text, CultureInfo.InvariantCulture),
        (InputType.Boolean, { Length: > 0 }) => text == "true",
        (InputType.List, _) => ListInputExpander.ParseItems(text)!.ToArray(),
        _ => text,
    };

    private static (Dictionary<string, string> Values, string? Problem) ResolveAndValidate(StepTemplate template, ImmutableArray<NamedValue> outputs)
    {
        var values = new Dictionary<string, string>(StringComparer.Ordinal);
        foreach (var value in template.Inputs.Concat(outputs))
            values[value.Name] = value.Value;
        var problems = ImmutableSortedDictionary.CreateBuilder<string, ImmutableArray<string>>(StringComparer.Ordinal);
        var resolver = new RunbookArgumentResolver(values, problems);
        foreach (var argument in GetResolvableArguments(template, values))
            resolver.ResolveArgument(argument);
        return (values, problems.Count == 0 ? null : $"{problems.First().Key} {problems.First().Value[0]}");
    }

    /// <summary>
    /// Returns the arguments whose references are all available. The sequence is lazy on purpose, because an argument can refer to one that
    /// was resolved just before it.
    /// </summary>
    private static IEnumerable<InputDeclaration> GetResolvableArguments(StepTemplate template, Dictionary<string, string> values) =>
        template.Arguments.IsDefault
            ? []
            : template.Arguments.Where(a => InputTemplateParser.GetReferencedNames(RunbookArgumentResolver.GetRawValues(a)).All(values.ContainsKey));
}
