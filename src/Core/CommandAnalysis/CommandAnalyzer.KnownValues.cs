using Cavra.Actors.CommandAnalysis.Values;

namespace Cavra.Actors.CommandAnalysis;

/// <summary>
/// Adds each command again with the known values of its variables written out, so that <c>opt=-r; rm "$opt" x</c> also yields
/// <c>rm -r x</c>. Inputs, outputs of earlier steps and carried shell state all reach a script as assignments.
/// </summary>
internal sealed partial class CommandAnalyzer
{
    private const int MaxVariants = 10_000;
    private const int MaxInertVariants = 2_000;

    private readonly List<AnalyzedCommand> _variants = [];
    private readonly ShellValueBudget _budget = new();

    // Commands such as echo have their own budget, so that they cannot use up that of the commands that matter.
    private readonly ShellValueBudget _inertBudget = new();

    // The variables with which a nested script starts.
    private ShellEnvironment? _environment;
    private bool _isInVariant;

    /// <param name="firstIndex">The index of the first command that the words added as written.</param>
    private void AddVariants(
        IReadOnlyList<ShellWord> words, ScriptCommand command, ShellValueResolver resolver, ShellValueResolver inertResolver,
        ImmutableHashSet<string> functions, int firstIndex)
    {
        var wasInVariant = _isInVariant;
        _isInVariant = true;
        foreach (var target in command.Writes.SelectMany(file => ListForms([file], command.Site!, resolver, "a redirection")).SelectMany(f => f))
            AddWrite(target);
        // Text that is only printed, compared or passed to a function is not worth refusing a script for.
        var isInert = words is [{ Dynamic: false } program, ..]
            && (program.Text is "echo" or "printf" or "test" or "[" || functions.Contains(program.Text));
        var subject = isInert ? null : words is [{ Dynamic: false } first, ..] ? first.Text : "a command";
        var forms = ListForms(words, command.Site!, isInert ? inertResolver : resolver, subject);
        for (var i = firstIndex; forms.Count > 0 && i < _commands.Count; i++)
            _commands[i] = _commands[i] with { HasVariants = true };
        foreach (var form in forms)
            AddCommand(form, CommandOrigin.Script, functions);
        _isInVariant = wasInVariant;
    }

    /// <param name="subject">What to name if there are too many forms, or null to ignore that.</param>
    private List<List<ShellWord>> ListForms(IReadOnlyList<ShellWord> words, ShellSite site, ShellValueResolver resolver, string? subject)
    {
        try
        {
            var forms = resolver.ListForms(words, site);
            if (forms.Count == 0 || _variants.Count + forms.Count <= (subject is null ? MaxInertVariants : MaxVariants))
                return forms;
        }
        catch (TooManyShellValuesException)
        {
            // Reported below.
        }

        if (subject is not null)
            ReportTooManyValues(subject);
        return [];
    }

    /// <summary>Returns the known text of each value that a variable can have for the command that is being added.</summary>
    private IEnumerable<string> GetKnownValues(string name)
    {
        try
        {
            return (_environment?.Invoke(name) ?? []).SelectMany(value => value)
                .Select(value => value.Replace($"{ShellValueResolver.UnknownPart}", "", StringComparison.Ordinal));
        }
        catch (TooManyShellValuesException)
        {
            ReportTooManyValues(name);
            return [];
        }
    }

    private void ReportTooManyValues(string subject) => ReportOpaque(OpaqueCommandKinds.Unreadable,
        $"the variables of {subject} have too many possible values to check; split the script or use fewer nested loops");

    /// <summary>Runs an action while nested scripts see additional variables.</summary>
    private void WithVariables(IEnumerable<(string Name, string[] Value)> variables, Action action)
    {
        var outer = _environment;
        _environment = name => variables.LastOrDefault(variable => variable.Name == name).Value is { } value
            ? [value]
            : outer?.Invoke(name) ?? [ShellValueResolver.UnknownValue];
        action();
        _environment = outer;
    }

    /// <summary>Returns the <c>NAME=value</c> arguments of a wrapper such as <c>env</c>.</summary>
    private static IEnumerable<(string Name, string[] Value)> ReadAssignments(IEnumerable<ShellWord> arguments) =>
        arguments.Select(word => ShellValueResolver.ToValue(word).Split('=', 2)).Where(parts => parts.Length == 2)
            .Select(parts => (parts[0], parts[1..]));
}
