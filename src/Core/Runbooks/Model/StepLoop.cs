using Cavra.Actors.CommandAnalysis;
using Cavra.Actors.Operations;
using Cavra.Actors.Runbooks.Databases;
using Cavra.Actors.Runbooks.Inputs;
using Cavra.Actors.Runbooks.Schema;
using Cavra.Actors.Runbooks.StepConnectors;
using Cavra.Actors.Sessions;
using Cavra.Actors.Wire;

namespace Cavra.Actors.Runbooks.Model;

/// <summary>
/// Defines <c>for_each</c>. The step's command is written out once for each item, so policy and approvers see every real command, and the
/// state machine sees one step.
/// </summary>
internal static class StepLoop
{
    public const string Field = "for_each";

    /// <summary>The stored name of <c>{{item}}</c>. No step can have this ID.</summary>
    public const string Item = "steps.0.item";

    /// <summary>The kernel's limit for one argument, which a script is.</summary>
    public const int MaxScriptBytes = 131_071;

    private static readonly ValueShape Shape = new UnionShape(
        "Repeats the command for each item, as {{item}}, and stops at the first failure: a list input or output, or the items.",
        new ListShape("The items.", new CommandArgumentShape("An item.", 4096), 1, ListInputExpander.MaxItems),
        new TextShape("A list, such as {{inputs.names}}.", 256, "^\\{\\{.*\\}\\}$", "a list input or output, such as \"{{inputs.names}}\""));

    public static StepField Definition { get; } = new(
        Field, Shape, (step, reader) => step.ForEach = reader.GetStringOrList(Field), (json, step) => json.WriteStringArray(Field, step.ForEach))
    {
        MinFormatLevel = FormatFeature.StepLoops,
        EffectDescription = "the items",
        GetValues = step => step.ForEach,
        SetValues = (step, values) => step.ForEach = values,
    };

    public static bool UsesItem(StepCommand command) => InputTemplateParser.GetReferencedNames(command.Argv).Contains(Item);

    /// <summary>Returns why the step cannot be repeated, or null.</summary>
    public static string? FindProblem(RunbookStep step, StepConnector? connector)
    {
        if (step.Ask is not null || connector is { SupportsScripts: false, RequiresDatabase: false })
            return "Only a command, a script or SQL can be repeated. For a request, use curl.";
        if (step.Command.Shell && ShebangInterpreter.FromScript(step.Command.Argv[0]) is { IsShell: false } interpreter)
            return $"A {interpreter.Program} script cannot be repeated. Write the command as a list of arguments.";
        if (step is not { Preview: null, Terminal: null })
            return "A repeated step cannot have a preview or a terminal.";
        return UsesItem(step.Command) ? null : "The command does not use {{item}}.";
    }

    /// <summary>Substitutes the values into a command or a rollback, and repeats it if it uses the item.</summary>
    public static StepCommand Substitute(
        StepConnector connector, StepCommand command, IReadOnlyDictionary<string, string> values, ImmutableArray<string> forEach)
    {
        if (forEach.IsDefaultOrEmpty || !UsesItem(command))
            return connector.SubstituteInputs(command, values);

        // An empty list skips the step, whose command is only displayed.
        var items = InputSubstitution.SubstituteInputs(forEach, values).DefaultIfEmpty("ITEM");
        var scope = SelectUsedValues(command, values);
        return connector.RequiresDatabase ? RepeatSql(connector, command, items, scope) : RepeatInScript(connector, command, items, scope);
    }

    /// <summary>Returns why the command cannot run with these values, or null.</summary>
    public static string? Validate(
        StepConnector connector, StepCommand command, IReadOnlyDictionary<string, string> values, ImmutableArray<string> forEach)
    {
        if (forEach.IsDefaultOrEmpty || !UsesItem(command))
            return connector.ValidateInputValues(command, values);

        var items = InputSubstitution.SubstituteInputs(forEach, values);
        if (items.Length > ListInputExpander.MaxItems)
            return $"for_each has {items.Length} items, but the limit is {ListInputExpander.MaxItems}";
        var scope = SelectUsedValues(command, values);
        foreach (var item in items)
        {
            scope[Item] = item;
            if (connector.ValidateInputValues(command, scope) is { } problem)
                return problem;
        }

        var repeated = Substitute(connector, command, values, forEach);
        if (repeated.Argv.Any(text => Encoding.UTF8.GetByteCount(text) > MaxScriptBytes))
            return $"the commands for {items.Length} items exceed 128 KiB. Shorten the command, or pass it the whole list";
        return connector.ValidateCommand(repeated);
    }

    /// <summary>Each item's check copies its values, so they must not include the whole list.</summary>
    private static Dictionary<string, string> SelectUsedValues(StepCommand command, IReadOnlyDictionary<string, string> values) =>
        InputTemplateParser.GetReferencedNames(command.Argv).SelectMany(name => ListInputExpander.GetValueKeys(name, values))
            .Distinct(StringComparer.Ordinal)
            .ToDictionary(key => key, key => values[key], StringComparer.Ordinal);

    private static StepCommand RepeatSql(StepConnector connector, StepCommand command, IEnumerable<string> items, Dictionary<string, string> scope)
    {
        var statements = new List<string>();
        foreach (var (index, item) in items.Index())
        {
            scope[Item + index] = item;
            string Rename(string name) => InputTemplateParser.FormatTemplate(name == Item ? Item + index : name);
            statements.Add(InputTemplateParser.ReplaceTemplates(command.Argv[0], Rename).TrimEnd().TrimEnd(';'));
        }

        return connector.SubstituteInputs(command with { Argv = [SqlScript.JoinTexts(statements)] }, scope);
    }

    /// <summary>A script runs in a subshell for each item, so that its variables, options and <c>exit</c> mean what they do alone.</summary>
    private static StepCommand RepeatInScript(
        StepConnector connector, StepCommand command, IEnumerable<string> items, Dictionary<string, string> scope)
    {
        var hasShebang = command.Shell && command.Argv[0].StartsWith("#!", StringComparison.Ordinal);
        var shebang = hasShebang ? command.Argv[0].Split('\n')[0] + "\n" : "";
        var stopsOnError = shebang.Split(' ').Any(word => word is ['-', not '-', ..] && word.Contains('e', StringComparison.Ordinal));
        var opening = stopsOnError ? "(\n" : "(set +e\n";
        var script = new StringBuilder(shebang).Append("set -e");
        // Validation refuses a script past the limit, so the rest need not be written.
        foreach (var item in items.TakeWhile(_ => script.Length <= MaxScriptBytes))
        {
            scope[Item] = item;
            var single = connector.SubstituteInputs(command, scope);
            script.Append('\n');
            if (single.Shell)
                script.Append(opening).Append(single.Argv[0][shebang.Length..].TrimEnd('\n')).Append("\n)");
            else
                script.AppendJoin(' ', single.Argv.Select(ShellQuoting.Quote));
        }

        return new() { Argv = [script.ToString()], Shell = true };
    }
}
