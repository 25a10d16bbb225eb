namespace Cavra.Actors.Runbooks.Inputs;

/// <summary>
/// Resolves the arguments that a runbook passes to the inputs of the runbooks that it uses. Like any input value, an argument is validated
/// against its declaration and treated as data in commands.
/// </summary>
/// <param name="values">The values of all earlier declarations. Each resolved argument is added to this dictionary.</param>
/// <param name="problems">Collects errors, keyed by the name of the operator-supplied input that caused them.</param>
internal sealed class RunbookArgumentResolver(Dictionary<string, string> values, IDictionary<string, ImmutableArray<string>> problems)
{
    /// <summary>Maps each argument name to the operator-supplied input that its value comes from.</summary>
    private readonly Dictionary<string, string> _origins = new(StringComparer.Ordinal);

    /// <summary>
    /// Returns the strings of an argument's value with templates unexpanded, or an empty array if the argument uses its default.
    /// </summary>
    public static ImmutableArray<string> GetRawValues(InputDeclaration argument) =>
        argument.Value is not { } value ? [] : argument.Type == InputType.List ? [.. ListInputExpander.ParseItems(value)!] : [value];

    /// <summary>Resolves an argument and adds it to the input values.</summary>
    /// <param name="validate">
    /// Whether to validate the value. Pass false when the value contains placeholders for step outputs that are not known yet.
    /// </param>
    public void ResolveArgument(InputDeclaration argument, bool validate = true)
    {
        var value = ExpandValue(argument) ?? argument.Default;
        var problem = !validate
            ? null
            : value is null ? (argument.Required ? "is required." : null) : InputValueValidator.ValidateValue(argument, value);
        if (problem is not null)
            problems.TryAdd(_origins.GetValueOrDefault(argument.Name, argument.Name), [$"is used as {argument.Description}, which {problem}"]);
        else if (argument.Type == InputType.List)
            ListInputExpander.AddListToValues(values, argument.Name, value ?? "[]");
        values.TryAdd(argument.Name, problem is null ? value ?? "" : "");
    }

    /// <summary>
    /// Returns the argument's value with templates expanded. Returns null if it has no value or expands only to omitted optional inputs.
    /// </summary>
    private string? ExpandValue(InputDeclaration argument)
    {
        if (argument.Value is not { } value)
            return null;
        var rawValues = GetRawValues(argument);
        if (InputTemplateParser.GetReferencedNames(rawValues).FirstOrDefault() is not { } firstInput)
            return value;
        _origins[argument.Name] = _origins.GetValueOrDefault(firstInput, firstInput);
        var expanded = InputSubstitution.SubstituteInputs(rawValues, values);
        if (expanded.All(text => text.Length == 0))
            return null;
        return argument.Type == InputType.List ? ListInputExpander.SerializeItems(expanded) : expanded[0];
    }
}
