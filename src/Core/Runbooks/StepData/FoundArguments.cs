using Cavra.Actors.Runbooks.Inputs;
using Cavra.Actors.Sessions;

namespace Cavra.Actors.Runbooks.StepData;

/// <summary>
/// Resolves the arguments of used runbooks whose values come from outputs of earlier steps. Each is resolved once those steps have run, and
/// validated against its input declaration before the dependent step is evaluated for approval.
/// </summary>
public static class FoundArguments
{
    /// <summary>Maps each argument that depends on step outputs to the <c>steps.ID.NAME</c> references that it needs.</summary>
    /// <param name="arguments">The arguments, each after those that it refers to.</param>
    internal static IReadOnlyDictionary<string, ImmutableArray<string>> Needs(ImmutableArray<InputDeclaration> arguments)
    {
        var needs = new Dictionary<string, ImmutableArray<string>>(StringComparer.Ordinal);
        foreach (var argument in arguments.IsDefault ? [] : arguments)
        {
            var found = InputTemplate.Names(ArgumentValues.Written(argument))
                .SelectMany(n => StepTemplates.IsOfStep(n) ? [n] : needs.GetValueOrDefault(n, []))
                .Distinct(StringComparer.Ordinal)
                .ToImmutableArray();
            if (!found.IsEmpty)
                needs[argument.Name] = found;
        }

        return needs;
    }

    /// <summary>Returns the step outputs that a template's arguments depend on.</summary>
    public static IEnumerable<string> Needs(StepTemplate template) =>
        Needs(template.Arguments).SelectMany(n => n.Value).Distinct(StringComparer.Ordinal);

    /// <summary>Resolves a template's arguments from the given values and adds them to that dictionary, without validation.</summary>
    internal static void Add(StepTemplate template, Dictionary<string, string> values)
    {
        var arguments = new ArgumentValues(values, ImmutableSortedDictionary.CreateBuilder<string, ImmutableArray<string>>());
        foreach (var argument in Known(template, values))
            arguments.Add(argument, isChecked: false);
    }

    /// <summary>Returns an error message if a step output is invalid for the input that receives it, or null.</summary>
    /// <param name="template">The unresolved parts of the step.</param>
    /// <param name="values">The outputs of earlier steps.</param>
    /// <param name="hosts">The per-host outputs of earlier steps.</param>
    public static string? Problem(StepTemplate template, ImmutableArray<NamedValue> values, ImmutableArray<HostValues> hosts)
    {
        if (template.Arguments.IsDefaultOrEmpty)
            return null;
        ImmutableArray<NamedValue> found = values.IsDefault ? [] : values;
        return hosts.IsDefaultOrEmpty
            ? Checked(template, found).Problem
            : hosts
                .Select(h => Checked(template, found.AddRange(h.Values)).Problem is { } problem ? $"on {h.Host}, {problem}" : null)
                .FirstOrDefault(p => p is not null);
    }

    /// <summary>
    /// Returns the typed arguments that a condition can read, which are those whose outputs are available. Returns none if any value is
    /// invalid.
    /// </summary>
    /// <param name="template">The unresolved parts of the step.</param>
    /// <param name="found">The outputs of earlier steps.</param>
    /// <param name="problem">The validation error, or null.</param>
    public static IEnumerable<KeyValuePair<string, object>> OfCondition(StepTemplate template, ImmutableArray<NamedValue> found, out string? problem)
    {
        problem = null;
        if (template.Arguments.IsDefaultOrEmpty)
            return [];
        (var values, problem) = Checked(template, found);
        return problem is null ? Known(template, values).Select(a => KeyValuePair.Create(a.Name, Typed(a.Type, values[a.Name]))) : [];
    }

    /// <summary>Converts an input's string value to the type that conditions compare.</summary>
    internal static object Typed(InputType type, string text) => (type, text) switch
    {
        (InputType.Integer, { Length: > 0 }) => long.Parse(text, CultureInfo.InvariantCulture),
        (InputType.Number, { Length: > 0 }) => double.Parse(text, CultureInfo.InvariantCulture),
        (InputType.Boolean, { Length: > 0 }) => text == "true",
        (InputType.List, _) => ListInputs.Read(text)!.ToArray(),
        _ => text,
    };

    private static (Dictionary<string, string> Values, string? Problem) Checked(StepTemplate template, ImmutableArray<NamedValue> found)
    {
        var values = new Dictionary<string, string>(StringComparer.Ordinal);
        foreach (var value in template.Inputs.Concat(found))
            values[value.Name] = value.Value;
        var problems = ImmutableSortedDictionary.CreateBuilder<string, ImmutableArray<string>>(StringComparer.Ordinal);
        var arguments = new ArgumentValues(values, problems);
        foreach (var argument in Known(template, values))
            arguments.Add(argument);
        return (values, problems.Count == 0 ? null : $"{problems.First().Key} {problems.First().Value[0]}");
    }

    /// <summary>
    /// Returns the arguments whose references are all available. The sequence is lazy on purpose, because an argument can refer to one that
    /// was resolved just before it.
    /// </summary>
    private static IEnumerable<InputDeclaration> Known(StepTemplate template, Dictionary<string, string> values) =>
        template.Arguments.IsDefault ? [] : template.Arguments.Where(a => InputTemplate.Names(ArgumentValues.Written(a)).All(values.ContainsKey));
}
