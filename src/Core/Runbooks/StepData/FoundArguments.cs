using Cavra.Actors.Runbooks.Inputs;
using Cavra.Actors.Sessions;

namespace Cavra.Actors.Runbooks.StepData;

/// <summary>
/// Inputs of used runbooks whose values earlier steps find. They are worked out when these have run, and held to what the input demands before the
/// step that needs them is decided on.
/// </summary>
public static class FoundArguments
{
    /// <summary>Of each argument that steps decide on, what it needs of them: <c>steps.ID.NAME</c>.</summary>
    /// <param name="arguments">Arguments, each behind those that it names.</param>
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

    /// <summary>What the arguments of a template need of earlier steps.</summary>
    public static IEnumerable<string> Needs(StepTemplate template) =>
        Needs(template.Arguments).SelectMany(n => n.Value).Distinct(StringComparer.Ordinal);

    /// <summary>Adds the arguments of a template to the values from which they come.</summary>
    internal static void Add(StepTemplate template, Dictionary<string, string> values)
    {
        var arguments = new ArgumentValues(values, ImmutableSortedDictionary.CreateBuilder<string, ImmutableArray<string>>());
        foreach (var argument in Known(template, values))
            arguments.Add(argument, isChecked: false);
    }

    /// <summary>Why an input does not take what was found for it; null when all do.</summary>
    /// <param name="template">What of the step was not known.</param>
    /// <param name="values">What earlier steps found.</param>
    /// <param name="hosts">What they found on each of its hosts.</param>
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

    /// <summary>The arguments that a condition may read: those whose values were found, and are taken.</summary>
    /// <param name="template">What of the step was not known.</param>
    /// <param name="found">What earlier steps found.</param>
    /// <param name="problem">Why an input does not take its value, or null.</param>
    public static IEnumerable<KeyValuePair<string, object>> OfCondition(StepTemplate template, ImmutableArray<NamedValue> found, out string? problem)
    {
        problem = null;
        if (template.Arguments.IsDefaultOrEmpty)
            return [];
        (var values, problem) = Checked(template, found);
        return problem is null ? Known(template, values).Select(a => KeyValuePair.Create(a.Name, Typed(a.Type, values[a.Name]))) : [];
    }

    /// <summary>A value as conditions compare it.</summary>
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

    /// <summary>The arguments whose values can be worked out. Lazy: each may name the one before it.</summary>
    private static IEnumerable<InputDeclaration> Known(StepTemplate template, Dictionary<string, string> values) =>
        template.Arguments.IsDefault ? [] : template.Arguments.Where(a => InputTemplate.Names(ArgumentValues.Written(a)).All(values.ContainsKey));
}
