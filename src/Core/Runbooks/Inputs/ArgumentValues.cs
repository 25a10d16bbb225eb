namespace Cavra.Actors.Runbooks.Inputs;

/// <summary>
/// Works out the arguments of a runbook, which are what it gives to the inputs of runbooks that it uses. They are values like any other: checked
/// against their declaration, and data in every command.
/// </summary>
/// <param name="values">The values of everything declared before; each argument is added to them.</param>
/// <param name="problems">Takes what is wrong, by the name of the operator's input that leads to it.</param>
internal sealed class ArgumentValues(Dictionary<string, string> values, IDictionary<string, ImmutableArray<string>> problems)
{
    /// <summary>The operator's input from which an argument has its value.</summary>
    private readonly Dictionary<string, string> _origins = new(StringComparer.Ordinal);

    /// <summary>The texts of an argument's value, templates in place; none when its default holds.</summary>
    public static ImmutableArray<string> Written(InputDeclaration argument) =>
        argument.Value is not { } value ? [] : argument.Type == InputType.List ? [.. ListInputs.Read(value)!] : [value];

    /// <summary>Adds an argument to the values.</summary>
    /// <param name="argument">The argument.</param>
    /// <param name="isChecked">Whether its value is one; false when names stand in place of what is not known yet.</param>
    public void Add(InputDeclaration argument, bool isChecked = true)
    {
        var given = Given(argument) ?? argument.Default;
        var problem = !isChecked ? null : given is null ? (argument.Required ? "is required." : null) : InputValues.Problem(argument, given);
        if (problem is not null)
            problems.TryAdd(_origins.GetValueOrDefault(argument.Name, argument.Name), [$"is used as {argument.Description}, which {problem}"]);
        else if (argument.Type == InputType.List)
            ListInputs.Add(values, argument.Name, given ?? "[]");
        values.TryAdd(argument.Name, problem is null ? given ?? "" : "");
    }

    /// <summary>The value with templates filled in; null when none is given, also by an optional input that nobody gave.</summary>
    private string? Given(InputDeclaration argument)
    {
        if (argument.Value is not { } value)
            return null;
        var written = Written(argument);
        if (InputTemplate.Names(written).FirstOrDefault() is not { } first)
            return value;
        _origins[argument.Name] = _origins.GetValueOrDefault(first, first);
        var filled = InputSubstitution.Fill(written, values);
        if (filled.All(text => text.Length == 0))
            return null;
        return argument.Type == InputType.List ? ListInputs.Write(filled) : filled[0];
    }
}
